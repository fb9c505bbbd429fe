#!/bin/bash
# canary-weight has no effect unless the Ingress is also annotated as a canary.
kubectl create ingress shop-canary --rule='shop.kubelab.localhost/*=canary:80'
kubectl annotate ingress shop-canary nginx.ingress.kubernetes.io/canary-weight=20
