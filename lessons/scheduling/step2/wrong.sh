#!/bin/bash
# This frees capacity, but the deleted Pod's replacement may take it before the urgent Pod does.
kubectl delete "$(kubectl get pods -l app=sleeper -o name | head -n 1)" --wait=false
kubectl apply -f urgent.yaml
# ---
# The idle Pods were scaled down to make room, and then scaled up again.
kubectl delete pod urgent --ignore-not-found
kubectl scale deployment/sleeper --replicas=0
kubectl wait --for=delete pods -l app=sleeper --timeout=60s
kubectl create priorityclass highest --value=30
sed 's/^spec:/&\n  priorityClassName: highest/' urgent.yaml | kubectl create -f -
kubectl wait --for=condition=Ready pod/urgent --timeout=120s
kubectl scale deployment/sleeper --replicas=2
# Advice: did not have to preempt
kubectl delete pod urgent
kubectl rollout status deployment/sleeper --timeout=120s
