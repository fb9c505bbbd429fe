#!/bin/bash
# No node has the label.
kubectl patch --local -f agent.yaml -o json -p '{"spec": {"template": {"spec": {"nodeSelector": {"disk": "ssd"}}}}}' | kubectl apply -f -
