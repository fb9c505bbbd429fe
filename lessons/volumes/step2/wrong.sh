#!/bin/bash
# The replacement Pod reuses the same PersistentVolumeClaim.
kubectl delete pod db-1 --wait=false
