#!/bin/bash
start() {
  kubectl run "$1" --labels="$2" --image=localhost/kubelab-toolbox:1 \
    --overrides='{"spec": {"terminationGracePeriodSeconds": 1}}' -- sleep infinity
}
start ash env=prod,tier=web
start birch env=prod,tier=db
start cedar emv=prod,tier=cache
start elm env=test,tier=web
start fir owner=nobody
kubectl wait --for=condition=Ready pods --all --timeout=120s
