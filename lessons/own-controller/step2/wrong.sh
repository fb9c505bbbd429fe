#!/bin/bash
# Changing the Greeting makes the controller recreate the ConfigMap once, but the controller still misses the
# next deletion.
kubectl delete configmap second
kubectl annotate greeting second look=again
# ---
# The controller watches the ConfigMaps, but no longer the Greetings.
sed -i 's/const watched = .*/const watched = [CONFIGMAPS];/' controller.mjs
./deploy
sleep 1
kubectl delete configmap second --wait=false
kubectl wait --for=create configmap/second --timeout=60s
# Advice: both watches
