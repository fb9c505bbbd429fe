#!/bin/bash
# The total weight does not have to be 100.
kubectl annotate ingress shop-canary --overwrite nginx.ingress.kubernetes.io/canary-weight=1 nginx.ingress.kubernetes.io/canary-weight-total=5
