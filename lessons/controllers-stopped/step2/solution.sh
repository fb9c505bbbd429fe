#!/bin/bash
kubelab start controller-manager-1
kubectl rollout status deployment/web --timeout=120s
kubectl events | grep SuccessfulCreate
echo 2 > answer
