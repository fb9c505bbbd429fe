#!/bin/bash
# A weight counts only on an Ingress that is marked as a canary.
kubectl create ingress shop-canary --rule='shop.kubelab.localhost/*=canary:80'
kubectl annotate ingress shop-canary nginx.ingress.kubernetes.io/canary-weight=20
