#!/bin/bash
# Pods do not move back automatically when the node recovers.
kubelab start node01
kubectl wait --for=condition=Ready node/node01 --timeout=120s
