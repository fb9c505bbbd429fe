#!/bin/bash
# 8080 is the Pods' port, but an Ingress must refer to a port of the Service.
kubectl create ingress shop --rule='shop.kubelab.localhost/*=stable:8080'
