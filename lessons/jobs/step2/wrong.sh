#!/bin/bash
# backoffLimit counts only retries, so a limit of 2 allows three runs.
kubectl patch --local -f import.yaml -o json -p '{"spec": {"backoffLimit": 2}}' | kubectl replace --force -f -
# ---
# The program has run once, and changing a failed Job does not run it again.
kubectl patch --local -f import.yaml -o json -p '{"spec": {"backoffLimit": 0}}' | kubectl replace --force -f -
kubectl wait --for=condition=Failed job/import --timeout=120s
kubectl patch job import -p '{"spec": {"backoffLimit": 1}}'
# Advice: Replace it
