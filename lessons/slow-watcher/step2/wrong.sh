#!/bin/bash
# The newest object of the house is older than the busy day.
node busy-day.mjs
kubectl get configmap lamp -n house -o jsonpath='{.metadata.resourceVersion}' > version
