#!/bin/bash
kubectl rollout undo deployment/web --to-revision=1
