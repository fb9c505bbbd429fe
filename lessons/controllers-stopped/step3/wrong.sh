#!/bin/bash
# With the controller manager stopped, the fourth Pod is never created.
kubelab stop controller-manager-1
kubectl scale deployment/web --replicas=4
