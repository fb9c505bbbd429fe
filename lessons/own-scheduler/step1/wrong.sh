#!/bin/bash
# The API server rejects a patch that sets spec.nodeName.
kubectl patch pod first -p '{"spec": {"nodeName": "node01"}}'
# ---
# A Pod that is created with a node name needs no Binding.
sed 's/schedulerName: mine/&\n  nodeName: node01/' first.yaml | kubectl replace --force -f -
kubectl wait --for=condition=Ready pod/first --timeout=120s
# Advice: without your Binding
kubectl replace --force -f first.yaml
