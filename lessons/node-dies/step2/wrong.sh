#!/bin/bash
# The Pod is already Terminating. A second graceful deletion also waits for the dead node's kubelet.
kubectl delete pod db-0 --wait=false
