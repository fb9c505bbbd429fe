#!/bin/bash
# The API server refuses this.
kubectl patch pod first -p '{"spec": {"nodeName": "node01"}}'
