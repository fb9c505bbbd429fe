#!/bin/bash
kubelab start node01
kubectl wait --for=condition=Ready node/node01 --timeout=120s
# The node accepts new Pods a moment later, when its taints have been removed.
while [ -n "$(kubectl get node node01 -o jsonpath='{.spec.taints}')" ]; do sleep 1; done
kubectl rollout restart deployment/web
