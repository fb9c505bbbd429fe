#!/bin/bash
kubectl annotate ingress shop-canary --overwrite \
  nginx.ingress.kubernetes.io/canary-by-header=X-Tester nginx.ingress.kubernetes.io/canary-weight=0
