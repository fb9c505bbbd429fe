#!/bin/bash
# This frees capacity, but the deleted Pod's replacement may take it before the urgent Pod does.
kubectl delete "$(kubectl get pods -l app=sleeper -o name | head -n 1)" --wait=false
kubectl apply -f urgent.yaml
