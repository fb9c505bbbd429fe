#!/bin/bash
sed -i 's/const watched = .*/const watched = [GREETINGS, CONFIGMAPS];/' controller.mjs
./deploy
kubectl wait --for=create configmap/second --timeout=60s
until kubectl logs greeter | grep -q 'ConfigMap second'; do sleep 1; done
kubectl delete configmap second --wait=false
