#!/bin/bash
for namespace in shop monitoring other; do kubectl create namespace $namespace; done
for namespace in shop monitoring other; do kubectl wait -n $namespace --for=create serviceaccount/default --timeout=60s; done
kubectl apply -f pods.yaml
kubectl expose pod db -n shop --port=80 --target-port=8080
for namespace in shop monitoring other; do kubectl wait -n $namespace --for=condition=Ready pods --all --timeout=120s; done
