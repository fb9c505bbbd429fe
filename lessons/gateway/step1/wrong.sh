#!/bin/bash
# The class in the file does not exist in this cluster.
kubectl apply -f gateway.yaml
