#!/bin/bash
# 8080 is the Pods' port, but an Ingress must refer to a port of the Service.
kubectl create ingress shop --rule='shop.kubelab.localhost/*=stable:8080'
# ---
# Without the asterisk, the rule matches only the path /.
kubectl delete ingress shop
kubectl create ingress shop --rule='shop.kubelab.localhost/=stable:80'
# Advice: all paths of this one host
# ---
# This rule matches every host.
kubectl delete ingress shop
kubectl create ingress shop --rule='/*=stable:80'
# Advice: all paths of this one host
