#!/bin/bash
# Replacing the Pods only helps until the next one breaks.
kubectl delete pods -l app=web --wait=false
# ---
# With the wrong port, the liveness probe restarts healthy servers.
kubectl patch deployment web --type=json -p '[{"op": "add", "path": "/spec/template/spec/containers/0/livenessProbe",
  "value": {"httpGet": {"path": "/", "port": 80}, "periodSeconds": 2, "failureThreshold": 3}}]'
until kubectl get pods -l app=web -o jsonpath='{..restartCount}' | grep -q '[1-9]'; do sleep 1; done
# Advice: healthy server
