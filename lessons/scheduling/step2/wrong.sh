#!/bin/bash
# Whether this Pod or the replacement of the sleeper gets the room is left to chance.
kubectl delete "$(kubectl get pods -l app=sleeper -o name | head -n 1)" --wait=false
kubectl apply -f urgent.yaml
