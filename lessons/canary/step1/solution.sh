#!/bin/bash
kubectl delete ingress shop --ignore-not-found
kubectl create ingress shop --rule='shop.kubelab.localhost/*=stable:80'
