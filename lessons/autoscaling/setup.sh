#!/bin/bash
kubectl apply -f shop.yaml
kubectl rollout status deployment/shop --timeout=120s
