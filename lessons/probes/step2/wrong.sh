#!/bin/bash
# New Pods work, until the next one breaks.
kubectl delete pods -l app=web --wait=false
