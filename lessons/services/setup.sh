#!/bin/bash
kubectl apply -f web.yaml -f service.yaml
kubectl create namespace other
for namespace in default other; do
  kubectl run client -n $namespace --image=localhost/kubelab-toolbox:1 \
    --overrides='{"spec": {"terminationGracePeriodSeconds": 1}}' -- sleep infinity
done
kubectl rollout status deployment/web --timeout=120s
for namespace in default other; do kubectl wait -n $namespace --for=condition=Ready pod/client --timeout=120s; done
