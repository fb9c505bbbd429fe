#!/bin/bash
# The Deployment controller immediately restores the ReplicaSet's replica count.
kubectl scale replicaset -l app=web --replicas=2
