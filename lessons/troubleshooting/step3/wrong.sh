#!/bin/bash
# The request now succeeds, but the server can read every ConfigMap in the namespace.
kubectl patch role api --type=json -p '[{"op": "remove", "path": "/rules/0/resourceNames"}]'
# ---
# A watch returns the data of all ConfigMaps, like a list.
kubectl patch role api --type=merge -p '{"rules": [{"apiGroups": [""], "resources": ["configmaps"], "resourceNames": ["prices"], "verbs": ["get"]},
  {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["watch"]}]}'
# Advice: watch configmaps
kubectl apply -f shop.yaml
