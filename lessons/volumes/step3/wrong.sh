#!/bin/bash
# Deleting the Pod does not help, because each replacement needs the same volume on the cordoned node.
kubectl cordon "$(kubectl get pod db-1 -o jsonpath='{.spec.nodeName}')"
kubectl delete pod db-1
