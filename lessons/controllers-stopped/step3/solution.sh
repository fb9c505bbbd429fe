#!/bin/bash
kubelab stop scheduler-1
kubelab start controller-manager-1
kubectl scale deployment/web --replicas=4
