#!/bin/bash
# The weight still applies to all others.
kubectl annotate ingress shop-canary nginx.ingress.kubernetes.io/canary-by-header=X-Tester
