#!/bin/bash
# Without completions, one success is enough.
kubectl patch --local -f render.yaml -o json -p '{"spec": {"parallelism": 2}}' | kubectl replace --force -f -
