#!/bin/bash
# backoffLimit counts only retries, so a limit of 2 allows three runs.
kubectl patch --local -f import.yaml -o json -p '{"spec": {"backoffLimit": 2}}' | kubectl replace --force -f -
