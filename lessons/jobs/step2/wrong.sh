#!/bin/bash
# The first run is not counted.
kubectl patch --local -f import.yaml -o json -p '{"spec": {"backoffLimit": 2}}' | kubectl replace --force -f -
