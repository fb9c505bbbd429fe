#!/bin/bash
# Without spec.completions, the Job needs only one successful Pod.
kubectl patch --local -f render.yaml -o json -p '{"spec": {"parallelism": 2}}' | kubectl replace --force -f -
