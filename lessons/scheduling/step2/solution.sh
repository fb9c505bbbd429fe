#!/bin/bash
kubectl create priorityclass important --value=1000
kubectl patch --local -f urgent.yaml -o json -p '{"spec": {"priorityClassName": "important"}}' | kubectl replace --force -f -
