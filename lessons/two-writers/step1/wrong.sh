#!/bin/bash
# Without a resourceVersion, the stale copy is accepted and overwrites the first update.
kubectl get configmap stock -o yaml | sed 's/pears: "10"/pears: "7"/; /resourceVersion/d' > second.yaml
kubectl patch configmap stock -p '{"data": {"apples": "9"}}'
kubectl replace -f second.yaml
