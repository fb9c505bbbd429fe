#!/bin/bash
# Delete the save from any earlier run of this lesson, because saves are kept when a lesson ends.
kubelab saves --delete evening 2>/dev/null
kubectl create secret generic shop-key --from-literal=KEY="$RANDOM-$RANDOM-$RANDOM"
kubectl create configmap order-1 --from-literal=item=kettle
kubectl create configmap order-2 --from-literal=item=cup
kubectl create configmap order-3 --from-literal=item=spoon
kubectl apply -f shop.yaml
# The checks use the UID to distinguish the original Secret from a new one.
kubectl get secret shop-key -o jsonpath='{.metadata.uid}' > /var/tmp/key-uid
kubectl rollout status deployment/shop --timeout=120s
