#!/bin/bash
# Reading the object only shows its current state, not its earlier states.
kubectl get configmap door -n house -o jsonpath='{.data.state}' > answer
