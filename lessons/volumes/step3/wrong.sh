#!/bin/bash
# A new Pod needs the same volume, however often it is deleted.
kubectl cordon "$(kubectl get pod db-1 -o jsonpath='{.spec.nodeName}')"
kubectl delete pod db-1
