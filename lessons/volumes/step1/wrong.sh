#!/bin/bash
# An emptyDir volume is deleted together with its Pod.
kubectl exec db-1 -- touch /red/note
kubectl delete pod db-1
kubectl wait --for=create pod/db-1 --timeout=60s
kubectl wait --for=condition=Ready pod/db-1 --timeout=120s
