#!/bin/bash
# Without the suffix "m", this requests 100 CPUs instead of 100 millicores.
kubectl set resources deployment/shop --requests=cpu=100
kubectl apply -f hpa.yaml
# ---
# A higher minimum adds Pods, whatever the load is.
kubectl set resources deployment/shop --requests=cpu=100m
sed 's/minReplicas: 1/minReplicas: 3/' hpa.yaml | kubectl apply -f -
kubectl wait deployment/shop --for=jsonpath='{.status.readyReplicas}'=3 --timeout=120s
# Advice: minReplicas
kubectl delete hpa shop
kubectl scale deployment/shop --replicas=1
