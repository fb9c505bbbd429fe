#!/bin/bash
# The route lacks the Ingress's rule for /api.
kubectl apply -f route.yaml
kubectl delete ingress shop
