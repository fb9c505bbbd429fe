#!/bin/bash
kubectl patch --local -f render.yaml -o json -p '{"spec": {"completions": 4, "parallelism": 2}}' | kubectl replace --force -f -
