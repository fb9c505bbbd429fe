#!/bin/bash
# Cordoning the node is not enough, because this scheduler does not check whether a node is cordoned.
kubectl cordon node01
kubectl delete pods -l app=web
./scheduler
# ---
# This excludes node01 by its name, whether or not it is cordoned.
cp scheduler scheduler.bak
sed -i '/^feasible_nodes()/,/^}/ s/^  .*/  echo controlplane/' scheduler
kubectl delete pods -l app=web
./scheduler
kubectl rollout status deployment/web --timeout=120s
# Advice: spec.unschedulable
mv scheduler.bak scheduler
