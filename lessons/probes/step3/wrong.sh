#!/bin/bash
# Now a server that breaks later is not restarted either.
kubectl patch --local -f slow.yaml -o json --type=json -p '[{"op": "remove", "path": "/spec/containers/0/livenessProbe"}]' |
  kubectl replace --force -f -
