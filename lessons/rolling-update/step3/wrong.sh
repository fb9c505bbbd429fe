#!/bin/bash
# This goes back by one revision only.
kubectl rollout undo deployment/web
