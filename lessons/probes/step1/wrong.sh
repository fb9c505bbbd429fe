#!/bin/bash
# The port of a broken server is open too.
kubectl patch deployment web --type=json -p '[{"op": "add", "path": "/spec/template/spec/containers/0/readinessProbe",
  "value": {"tcpSocket": {"port": 8080}, "periodSeconds": 1}}]'
