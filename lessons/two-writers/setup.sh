#!/bin/bash
kubectl create configmap stock --from-literal=apples=10 --from-literal=pears=10
kubectl create configmap counter --from-literal=count=0
