#!/bin/bash
# This copies the password into the Deployment.
kubectl set env deployment/app PASSWORD="$(kubectl get secret database -o jsonpath='{.data.password}' | base64 -d)"
# ---
# A ConfigMap is not a place for a password.
kubectl create configmap password --from-literal=password="$(kubectl get secret database -o jsonpath='{.data.password}' | base64 -d)"
kubectl set env deployment/app PASSWORD-
kubectl set env deployment/app --from=configmap/password
kubectl rollout status deployment/app --timeout=120s
# Advice: does not come from a Secret
kubectl set env deployment/app PASSWORD-
# ---
# The new Pod cannot start, because the key is wrong. The old Pod still has the password from an earlier
# attempt.
kubectl set env deployment/app PASSWORD="$(kubectl get secret database -o jsonpath='{.data.password}' | base64 -d)"
kubectl rollout status deployment/app --timeout=120s
kubectl patch deployment app -p '{"spec": {"template": {"spec": {"containers": [{"name": "app", "env": [
  {"name": "PASSWORD", "value": null, "valueFrom": {"secretKeyRef": {"name": "database", "key": "PASSWORD"}}}]}]}}}}'
# Advice: kubelab why
