#!/bin/bash
# This copies the password into the Deployment.
kubectl set env deployment/app PASSWORD="$(kubectl get secret database -o jsonpath='{.data.password}' | base64 -d)"
