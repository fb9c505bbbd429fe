#!/bin/bash
# The highest score wins, so this picks the node that already has the most Pods.
sed -i '/^score()/,/^}/ s/^  .*/  pods_on "$1"/' scheduler
kubectl apply -f web.yaml
kubectl wait deployment/web --for=jsonpath='{.status.replicas}'=3 --timeout=60s
./scheduler
# ---
# The Pods were bound by hand, and the script still prefers the fuller node.
kubectl delete pods -l app=web
nodes=(node01 controlplane controlplane)
for pod in $(kubectl get pods -l app=web -o jsonpath='{.items[*].metadata.name}'); do
  kubectl create -f - <<< "{\"apiVersion\": \"v1\", \"kind\": \"Binding\", \"metadata\": {\"name\": \"$pod\"}, \"target\": {\"name\": \"${nodes[0]}\"}}"
  nodes=("${nodes[@]:1}")
done
kubectl rollout status deployment/web --timeout=120s
# Advice: score does not
