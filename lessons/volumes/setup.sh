#!/bin/bash
kubectl apply -f db.yaml
kubectl rollout status statefulset/db --timeout=180s
# Record the UIDs of the original claims, so that the checks can detect a recreated claim.
kubectl get pvc -o jsonpath='{.items[*].metadata.uid}' > /var/tmp/first-claims
