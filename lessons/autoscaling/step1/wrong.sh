#!/bin/bash
# Without the suffix "m", this requests 100 CPUs instead of 100 millicores.
kubectl set resources deployment/shop --requests=cpu=100
kubectl apply -f hpa.yaml
