#!/bin/bash
# Node affinity can require the label too.
kubectl patch daemonset agent -p '{"spec": {"template": {"spec": {"nodeSelector": null, "affinity": {"nodeAffinity": {
  "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}]}}}}}}}'
