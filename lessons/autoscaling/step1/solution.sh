#!/bin/bash
kubectl set resources deployment/shop --requests=cpu=100m
kubectl apply -f hpa.yaml
