#!/bin/bash
# The rollout creates a new Pod without first removing an old one.
kubectl set env deployment/web VERSION=3 PORT=9090
echo 2 > answer
