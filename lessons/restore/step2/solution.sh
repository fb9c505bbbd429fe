#!/bin/bash
kubectl get configmap order-2 order-4 -o yaml > orders.yaml
kubelab reset evening
kubectl replace --force -f orders.yaml
