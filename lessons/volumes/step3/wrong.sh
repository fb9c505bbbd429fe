#!/bin/bash
# Deleting the Pod does not help, because each replacement needs the same volume on the cordoned node.
kubectl cordon "$(kubectl get pod db-1 -o jsonpath='{.spec.nodeName}')"
kubectl delete pod db-1
# ---
# With a new claim, the Pod can run on the other node, but without its data.
until kubectl get pod db-1 -o jsonpath='{.status.conditions[*].reason}' | grep -q Unschedulable; do sleep 1; done
kubectl delete pvc blue-db-1
kubectl wait --for=condition=Ready pod/db-1 --timeout=60s
kubectl uncordon controlplane node01
# Advice: its data is lost
