#!/bin/bash
# This is the port of the Pods. The Service has no such port.
kubectl create ingress shop --rule='shop.kubelab.localhost/*=stable:8080'
