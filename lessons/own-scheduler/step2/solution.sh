#!/bin/bash
sed -i '/^score()/,/^}/ s/^  .*/  echo $((100 - $(pods_on "$1")))/' scheduler
kubectl apply -f web.yaml
kubectl delete pods -l app=web
kubectl wait deployment/web --for=jsonpath='{.status.replicas}'=3 --timeout=60s
./scheduler
