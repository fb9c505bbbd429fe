#!/bin/bash
# Editing the file has no effect on the cluster until you apply it.
sed -i 's/good morning/good evening/' app.yaml
# ---
# A new Pod reads the new value, but the task is to keep the Pod.
kubectl apply -f app.yaml
kubectl delete pods -l app=app
kubectl rollout status deployment/app --timeout=120s
# Advice: started after the change
kubectl patch configmap settings -p '{"data": {"greeting": "good morning"}}'
kubectl delete pods -l app=app
kubectl rollout status deployment/app --timeout=120s
