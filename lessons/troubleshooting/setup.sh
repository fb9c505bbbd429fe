#!/bin/bash
kubectl apply -f shop.yaml
kubectl run client --image=localhost/kubelab-toolbox:1 --overrides='{"spec": {"terminationGracePeriodSeconds": 1}}' -- sleep infinity
kubectl wait --for=condition=Ready pod/client --timeout=120s
