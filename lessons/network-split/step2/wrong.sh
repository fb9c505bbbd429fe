#!/bin/bash
# A forced deletion removes the Pod object, but its process keeps running on the node.
kubectl delete pods --field-selector spec.nodeName=node01 --force
