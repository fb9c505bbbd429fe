#!/bin/bash
# This misses the Pod without a label env.
kubectl delete pods -l env=test --wait=false
