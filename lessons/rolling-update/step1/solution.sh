#!/bin/bash
sed -i 's/value: "1"/value: "2"/' web.yaml
kubectl apply -f web.yaml
kubectl rollout status deployment/web --timeout=120s
