#!/bin/bash
# Adding a label does not stop the Pod from matching the selector.
kubectl label pods -l app=web strange=true
# ---
# This releases both Pods.
kubectl label pods -l app=web app=debug --overwrite
kubectl rollout status deployment/web --timeout=120s
# Advice: Keep one
kubectl delete pods -l app=debug
