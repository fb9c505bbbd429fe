#!/bin/bash
# That many would be needed to go through 6.
kubelab start controller-manager-1
kubectl rollout status deployment/web --timeout=120s
echo 5 > answer
