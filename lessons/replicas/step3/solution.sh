#!/bin/bash
kubectl delete deployment web --cascade=orphan --ignore-not-found
kubectl delete replicaset -l app=web --cascade=orphan
