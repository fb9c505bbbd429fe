#!/bin/bash
kubectl patch --local -f import.yaml -o json -p '{"spec": {"backoffLimit": 1}}' | kubectl replace --force -f -
