#!/bin/bash
kubectl get configmap noise-0 >/dev/null 2>&1 || node busy-day.mjs
kubectl get --raw /api/v1/namespaces/house/configmaps | jq -r .metadata.resourceVersion > version
