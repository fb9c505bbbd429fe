#!/bin/bash
sed -i 's/app: website/app: web/; s/targetPort: 80$/targetPort: 8080/' service.yaml
kubectl apply -f service.yaml
