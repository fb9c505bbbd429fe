#!/bin/bash
# A forced deletion removes the Pod object, but its process keeps running on the node.
kubectl delete pods --field-selector spec.nodeName=node01 --force
# ---
# The node was reconnected until its kubelet had stopped the old Pod.
kubelab reconnect node01
while kubectl exec reader -- tail -n 3 /data/journal | grep -q node01; do sleep 1; done
kubelab cut node01
# Advice: connected again
