#!/bin/bash
# The API server rejects a patch that sets spec.nodeName.
kubectl patch pod first -p '{"spec": {"nodeName": "node01"}}'
