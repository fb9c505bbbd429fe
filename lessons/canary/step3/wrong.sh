#!/bin/bash
# Requests without the header are still split by canary-weight, so some customers reach the canary.
kubectl annotate ingress shop-canary nginx.ingress.kubernetes.io/canary-by-header=X-Tester
