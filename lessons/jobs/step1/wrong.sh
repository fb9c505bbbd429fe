#!/bin/bash
# Without spec.completions, the Job needs only one successful Pod.
kubectl patch --local -f render.yaml -o json -p '{"spec": {"parallelism": 2}}' | kubectl replace --force -f -
# ---
# All four Pods have run at the same time, and changing a finished Job does not run it again.
kubectl patch --local -f render.yaml -o json -p '{"spec": {"completions": 4, "parallelism": 4}}' | kubectl replace --force -f -
kubectl wait --for=condition=Complete job/render --timeout=120s
kubectl patch job render -p '{"spec": {"parallelism": 2}}'
# Advice: Replace it
