#!/bin/bash
kubectl apply -f sleeper.yaml
kubectl rollout status deployment/sleeper --timeout=120s
