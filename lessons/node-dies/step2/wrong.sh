#!/bin/bash
# The Pod is already Terminating. A second graceful deletion also waits for the dead node's kubelet.
kubectl delete pod db-0 --wait=false
# ---
# The node confirms the deletion when it starts, but the task is to leave it down.
kubectl cordon node01
kubelab start node01
kubectl wait pod/db-0 --for=jsonpath='{.spec.nodeName}'=controlplane --timeout=120s
kubectl wait pod/db-0 --for=condition=Ready --timeout=120s
# Advice: did not stay down
kubectl uncordon node01
while [ -n "$(kubectl get node node01 -o jsonpath='{.spec.taints}')" ]; do sleep 1; done
kubectl delete pod db-0
kubectl rollout status statefulset/db --timeout=120s
# ---
# When the node starts, db-0 returns to it.
kubelab start node01
kubectl wait pod/db-0 --for=condition=Ready --timeout=120s
# Advice: Kill it again
kubelab kill node01 --watch
