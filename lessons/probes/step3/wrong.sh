#!/bin/bash
# Without the liveness probe, a server that breaks later is never restarted.
kubectl patch --local -f slow.yaml -o json --type=json -p '[{"op": "remove", "path": "/spec/containers/0/livenessProbe"}]' |
  kubectl replace --force -f -
# ---
# This startup probe succeeds immediately, so the Pod is ready for a moment before the liveness probe kills
# it.
kubectl patch --local -f slow.yaml -o json -p '{"spec": {"containers": [{"name": "slow",
  "startupProbe": {"exec": {"command": ["true"]}, "periodSeconds": 1}}]}}' | kubectl replace --force -f -
kubectl wait --for=condition=Ready pod/slow --timeout=120s
# Advice: request the page
