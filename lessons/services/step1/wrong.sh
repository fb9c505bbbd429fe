#!/bin/bash
# The port is still wrong.
sed -i 's/app: website/app: web/' service.yaml
kubectl apply -f service.yaml
