#!/bin/bash
# Without the controllers there is no fourth Pod at all.
kubelab stop controller-manager-1
kubectl scale deployment/web --replicas=4
