#!/bin/bash
kubectl patch service web -p '{"spec": {"sessionAffinity": "ClientIP", "internalTrafficPolicy": "Cluster"}}'
