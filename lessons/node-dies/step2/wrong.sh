#!/bin/bash
# The Pod is being deleted already, and this waits for the same dead kubelet.
kubectl delete pod db-0 --wait=false
