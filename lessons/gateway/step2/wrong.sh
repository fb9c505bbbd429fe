#!/bin/bash
# The route lacks the Ingress's rule for /api.
kubectl apply -f route.yaml
kubectl delete ingress shop
# ---
# An exact match does not route the paths below /api.
kubectl patch httproute shop --type=json -p '[{"op": "add", "path": "/spec/rules/-",
  "value": {"matches": [{"path": {"type": "Exact", "value": "/api"}}], "backendRefs": [{"name": "api", "port": 80}]}}]'
# Advice: PathPrefix
# ---
# An exact match for / does not route the shop's other pages.
kubectl patch httproute shop --type=merge -p '{"spec": {"rules": [
  {"matches": [{"path": {"type": "Exact", "value": "/"}}], "backendRefs": [{"name": "shop-v1", "port": 80}]},
  {"matches": [{"path": {"value": "/api"}}], "backendRefs": [{"name": "api", "port": 80}]}]}}'
# Advice: PathPrefix
