#!/bin/bash
# Only the first container mounts the volume.
kubectl patch --local -f duo.yaml -o json -p '{"spec": {
  "volumes": [{"name": "pages", "emptyDir": {}}],
  "containers": [{"name": "web", "volumeMounts": [{"name": "pages", "mountPath": "/www"}]}]}}' | kubectl replace --force -f -
kubectl wait --for=condition=Ready pod/duo --timeout=120s
# ---
# Each container has its own volume, and web serves a copy of the file.
kubectl patch --local -f duo.yaml -o json -p '{"spec": {"volumes": [{"name": "a", "emptyDir": {}}, {"name": "b", "emptyDir": {}}], "containers": [
  {"name": "web", "volumeMounts": [{"name": "a", "mountPath": "/www"}]},
  {"name": "clock", "volumeMounts": [{"name": "b", "mountPath": "/www"}]}]}}' | kubectl replace --force -f -
kubectl wait --for=condition=Ready pod/duo --timeout=120s
kubectl exec duo -c clock -- cat /www/time.txt | kubectl exec -i duo -c web -- tee /www/time.txt
# Advice: same one
