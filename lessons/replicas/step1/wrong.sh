#!/bin/bash
# The Deployment sets its ReplicaSet back at once.
kubectl scale replicaset -l app=web --replicas=2
