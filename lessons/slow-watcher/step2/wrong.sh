#!/bin/bash
# Even the newest ConfigMap in "house" was written before busy-day.mjs made its other changes, so its
# resourceVersion has expired.
node busy-day.mjs
kubectl get configmap lamp -n house -o jsonpath='{.metadata.resourceVersion}' > version
# ---
# Without -r, jq prints quotes, which are not part of the version.
kubectl get --raw /api/v1/namespaces/house/configmaps | jq .metadata.resourceVersion > version
# Advice: without quotes
