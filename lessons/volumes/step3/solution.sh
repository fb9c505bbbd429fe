#!/bin/bash
if [ "$(kubectl get pod db-1 -o jsonpath='{.status.phase}')" = Running ]; then
  kubectl cordon "$(kubectl get pod db-1 -o jsonpath='{.spec.nodeName}')"
  kubectl delete pod db-1
fi
until kubectl get pod db-1 -o jsonpath='{.status.conditions[*].reason}' | grep -q Unschedulable; do sleep 1; done
kubectl uncordon controlplane node01
