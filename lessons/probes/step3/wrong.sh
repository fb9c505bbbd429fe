#!/bin/bash
# Without the liveness probe, a server that breaks later is never restarted.
kubectl patch --local -f slow.yaml -o json --type=json -p '[{"op": "remove", "path": "/spec/containers/0/livenessProbe"}]' |
  kubectl replace --force -f -
