#!/bin/bash
kubelab start scheduler-1
kubelab stop controller-manager-1
kubectl scale deployment/web --replicas=6
kubectl scale deployment/web --replicas=3
kubectl delete "$(kubectl get pods -o name | head -n 1)"
