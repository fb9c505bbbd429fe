#!/bin/bash
kubectl apply -f app.yaml
kubectl create secret generic database --from-literal=password="swordfish-$RANDOM"
kubectl rollout status deployment/app --timeout=120s
