#!/bin/bash
# A list only has the present state.
kubectl get configmap door -n house -o jsonpath='{.data.state}' > answer
