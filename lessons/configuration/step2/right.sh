#!/bin/bash
# envFrom also reads the value from the ConfigMap.
kubectl patch configmap settings -p '{"data": {"GREETING": "good evening"}}'
kubectl patch deployment app -p '{"spec": {"template": {"spec": {"containers": [{"name": "app", "env": null, "envFrom": [{"configMapRef": {"name": "settings"}}]}]}}}}'
kubectl rollout status deployment/app --timeout=120s
