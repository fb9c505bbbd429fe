#!/bin/bash
kubectl label node node01 disk=ssd
kubectl apply -f agent.yaml
kubectl patch daemonset agent -p '{"spec": {"template": {"spec": {"nodeSelector": {"disk": "ssd"}}}}}'
