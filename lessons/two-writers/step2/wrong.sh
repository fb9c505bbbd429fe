#!/bin/bash
# Conflicts are now detected, but the rejected updates are not retried.
sed -i 's/ | del(.metadata.resourceVersion)//' add-one
./race
# ---
# Setting the counter does not fix the script.
kubectl patch configmap counter -p '{"data": {"count": "9"}}'
# Advice: not 9
