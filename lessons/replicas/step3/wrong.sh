#!/bin/bash
# The Deployment makes a new ReplicaSet, which adopts the Pods.
kubectl delete replicaset -l app=web --cascade=orphan
# ---
# The Pod that was released in the previous step is lost.
kubectl delete pods -l '!app'
kubectl delete deployment web --cascade=orphan
kubectl delete replicaset -l app=web --cascade=orphan
# Advice: Only 2
kubectl apply -f web.yaml
kubectl rollout status deployment/web --timeout=120s
