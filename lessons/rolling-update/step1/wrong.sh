#!/bin/bash
# This labels the Deployment itself and not its Pod template, so no Pod is replaced.
kubectl label deployment web version=2
# ---
# A paused Deployment does not roll out its new template.
kubectl rollout pause deployment/web
kubectl set env deployment/web VERSION=2
# Advice: paused
kubectl rollout resume deployment/web
# ---
# Without Pods, no version is running.
kubectl scale deployment/web --replicas=0
kubectl set env deployment/web VERSION=2
# Advice: no replicas
