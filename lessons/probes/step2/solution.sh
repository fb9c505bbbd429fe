#!/bin/bash
kubectl patch deployment web --type=json -p '[{"op": "add", "path": "/spec/template/spec/containers/0/livenessProbe",
  "value": {"httpGet": {"path": "/", "port": 8080}, "periodSeconds": 1, "failureThreshold": 4}}]'
./break-one
