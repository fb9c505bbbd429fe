#!/bin/bash
# The first writer.
kubectl get configmap stock -o yaml | sed 's/apples: "10"/apples: "9"/' | kubectl replace -f -
# The second writer reads the object again, so it sees the first writer's sale.
kubectl get configmap stock -o yaml | sed 's/pears: "10"/pears: "7"/' | kubectl replace -f -
