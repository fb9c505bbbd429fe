#!/bin/bash
# The next db-1 gets the same claim.
kubectl delete pod db-1 --wait=false
