#!/bin/bash
# A TCP probe does not detect the problem, because a broken server still accepts connections.
kubectl patch deployment web --type=json -p '[{"op": "add", "path": "/spec/template/spec/containers/0/readinessProbe",
  "value": {"tcpSocket": {"port": 8080}, "periodSeconds": 1}}]'
