#!/bin/bash
kubectl set env deployment/web VERSION=3 PORT=9090
kubectl get replicasets
echo 3 > answer
