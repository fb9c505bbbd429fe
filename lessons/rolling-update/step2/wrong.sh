#!/bin/bash
# One new Pod does not mean one old Pod less.
kubectl set env deployment/web VERSION=3 PORT=9090
echo 2 > answer
