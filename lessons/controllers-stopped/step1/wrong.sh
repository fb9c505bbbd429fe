#!/bin/bash
# The scheduler does not create Pods. It only assigns existing Pods to nodes.
kubelab stop scheduler-1
# ---
# The Deployment was never scaled to 6.
kubelab start scheduler-1
kubelab stop controller-manager-1
kubectl scale deployment/web --replicas=3
kubectl delete "$(kubectl get pods -o name | head -n 1)"
# Advice: scale web to 6
kubectl scale deployment/web --replicas=2
kubelab start controller-manager-1
kubectl wait deployment/web --for=jsonpath='{.status.observedGeneration}'="$(kubectl get deployment web -o jsonpath='{.metadata.generation}')" --timeout=120s
kubectl rollout status deployment/web --timeout=120s
