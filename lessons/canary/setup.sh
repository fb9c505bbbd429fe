#!/bin/bash
kubectl apply -f shop.yaml
for version in stable canary; do kubectl expose deployment $version --port=80 --target-port=8080; done
for version in stable canary; do kubectl rollout status deployment/$version --timeout=120s; done
