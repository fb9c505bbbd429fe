#!/bin/bash
# Without the m these are whole CPUs.
kubectl set resources deployment/shop --requests=cpu=100
kubectl apply -f hpa.yaml
