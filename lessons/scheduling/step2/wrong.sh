#!/bin/bash
# The Deployment replaces a deleted sleeper, and the replacement takes the room.
kubectl delete "$(kubectl get pods -l app=sleeper -o name | head -n 1)" --wait=false
kubectl apply -f urgent.yaml
