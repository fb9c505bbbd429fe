#!/bin/bash
# The highest score wins, so this picks the node that already has the most Pods.
sed -i '/^score()/,/^}/ s/^  .*/  pods_on "$1"/' scheduler
kubectl apply -f web.yaml
kubectl wait deployment/web --for=jsonpath='{.status.replicas}'=3 --timeout=60s
./scheduler
