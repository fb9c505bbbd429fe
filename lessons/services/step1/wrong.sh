#!/bin/bash
# The port is still wrong.
sed -i 's/app: website/app: web/' service.yaml
kubectl apply -f service.yaml
# ---
# Relabeling one Pod gives the Service an endpoint, but does not fix its selector.
kubectl patch service web -p '{"spec": {"selector": {"app": "website"}, "ports": [{"port": 80, "targetPort": 8080}]}}'
kubectl label "$(kubectl get pods -l app=web -o name | head -n 1)" app=website --overwrite
# Advice: does not match the label
kubectl delete pods -l app=website
