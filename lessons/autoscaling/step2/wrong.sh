#!/bin/bash
# This sets the stabilization window for scaling up, not for scaling down.
kubectl delete pod customers --wait=false
kubectl patch hpa shop -p '{"spec": {"behavior": {"scaleUp": {"stabilizationWindowSeconds": 10}}}}'
