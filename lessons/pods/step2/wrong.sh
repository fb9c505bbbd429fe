#!/bin/bash
# Only the first container mounts the volume.
kubectl patch --local -f duo.yaml -o json -p '{"spec": {
  "volumes": [{"name": "pages", "emptyDir": {}}],
  "containers": [{"name": "web", "volumeMounts": [{"name": "pages", "mountPath": "/www"}]}]}}' | kubectl replace --force -f -
kubectl wait --for=condition=Ready pod/duo --timeout=120s
