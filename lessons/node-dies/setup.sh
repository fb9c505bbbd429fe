#!/bin/bash
kubectl apply -f apps.yaml
kubectl rollout status deployment/web --timeout=120s
kubectl rollout status statefulset/db --timeout=120s
