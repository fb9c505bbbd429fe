#!/bin/bash
kubectl delete ingress shop-canary --ignore-not-found
kubectl create ingress shop-canary --rule='shop.kubelab.localhost/*=canary:80'
kubectl annotate ingress shop-canary nginx.ingress.kubernetes.io/canary=true nginx.ingress.kubernetes.io/canary-weight=20
