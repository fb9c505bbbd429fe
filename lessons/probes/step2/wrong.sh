#!/bin/bash
# Replacing the Pods only helps until the next one breaks.
kubectl delete pods -l app=web --wait=false
