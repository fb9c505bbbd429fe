#!/bin/bash
kubelab start node01
kubectl wait --for=condition=Ready node/node01 --timeout=120s
# The node takes new Pods once its taints are gone, a moment later.
while [ -n "$(kubectl get node node01 -o jsonpath='{.spec.taints}')" ]; do sleep 1; done
kubectl rollout restart deployment/web
