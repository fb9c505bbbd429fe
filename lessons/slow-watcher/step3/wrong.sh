#!/bin/bash
# This updates the changed object, but leaves the deleted object in the local copy.
echo on > copy/lamp
# ---
# This changes the cluster to match the copy.
echo shut > copy/window
kubectl create configmap window -n house --from-literal=state=shut
kubectl label configmap window -n house part-of=house
# Advice: not the cluster
kubectl delete configmap window -n house
