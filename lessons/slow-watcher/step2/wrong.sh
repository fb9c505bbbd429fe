#!/bin/bash
# Even the newest ConfigMap in "house" was written before busy-day.mjs made its other changes, so its resourceVersion has expired.
node busy-day.mjs
kubectl get configmap lamp -n house -o jsonpath='{.metadata.resourceVersion}' > version
