#!/bin/bash
# The controllers would only create 5 Pods if they replayed the scale-up to 6. They act on the current state
# instead.
kubelab start controller-manager-1
kubectl rollout status deployment/web --timeout=120s
echo 5 > answer
