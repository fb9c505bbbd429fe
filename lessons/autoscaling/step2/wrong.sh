#!/bin/bash
# This sets the stabilization window for scaling up, not for scaling down.
kubectl delete pod customers --wait=false
kubectl patch hpa shop -p '{"spec": {"behavior": {"scaleUp": {"stabilizationWindowSeconds": 10}}}}'
# ---
# A maximum of one Pod turns autoscaling off.
kubectl patch hpa shop -p '{"spec": {"maxReplicas": 1, "behavior": {"scaleDown": {"stabilizationWindowSeconds": 10}}}}'
kubectl wait deployment/shop --for=jsonpath='{.status.replicas}'=1 --timeout=120s
# Advice: maxReplicas
kubectl patch hpa shop -p '{"spec": {"maxReplicas": 6}}'
kubectl scale deployment/shop --replicas=3
