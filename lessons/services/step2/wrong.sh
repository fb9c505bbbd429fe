#!/bin/bash
# This keeps requests on the client's node, where there may be two Pods or none.
kubectl patch service web -p '{"spec": {"internalTrafficPolicy": "Local"}}'
