#!/bin/bash
kubectl apply -f writer.yaml
kubectl rollout status deployment/writer --timeout=120s
kubectl wait --for=condition=Ready pod/reader --timeout=120s
