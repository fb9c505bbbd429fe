#!/bin/bash
kubectl patch --local -f slow.yaml -o json --type=json -p '[{"op": "add", "path": "/spec/containers/0/startupProbe",
  "value": {"httpGet": {"path": "/", "port": 8080}, "periodSeconds": 1, "failureThreshold": 30}}]' | kubectl replace --force -f -
