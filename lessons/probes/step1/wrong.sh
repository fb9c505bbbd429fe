#!/bin/bash
# A TCP probe does not detect the problem, because a broken server still accepts connections.
kubectl patch deployment web --type=json -p '[{"op": "add", "path": "/spec/template/spec/containers/0/readinessProbe",
  "value": {"tcpSocket": {"port": 8080}, "periodSeconds": 1}}]'
# ---
# With the wrong port, the new Pod is not ready, although its server is not broken.
kubectl patch deployment web --type=json -p '[{"op": "add", "path": "/spec/template/spec/containers/0/readinessProbe",
  "value": {"httpGet": {"path": "/", "port": 80}, "periodSeconds": 1}}]'
# Advice: healthy server
