#!/bin/bash
# This is the window for adding Pods.
kubectl delete pod customers --wait=false
kubectl patch hpa shop -p '{"spec": {"behavior": {"scaleUp": {"stabilizationWindowSeconds": 10}}}}'
