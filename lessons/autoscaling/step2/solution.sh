#!/bin/bash
kubectl delete pod customers --ignore-not-found
kubectl patch hpa shop -p '{"spec": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": 0}}}}'
