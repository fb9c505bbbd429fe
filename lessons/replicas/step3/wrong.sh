#!/bin/bash
# The Deployment makes a new ReplicaSet, which adopts the Pods.
kubectl delete replicaset -l app=web --cascade=orphan
