#!/bin/bash
# This selector does not match the Pod that has no "env" label.
kubectl delete pods -l env=test --wait=false
