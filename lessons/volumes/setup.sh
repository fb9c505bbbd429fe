#!/bin/bash
kubectl apply -f db.yaml
kubectl rollout status statefulset/db --timeout=180s
# The checks tell the first claims from later ones by their uids.
kubectl get pvc -o jsonpath='{.items[*].metadata.uid}' > /var/tmp/first-claims
