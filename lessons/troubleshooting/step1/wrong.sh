#!/bin/bash
# The new Pod has the same configuration, so it crashes too.
kubectl delete pods -l app=api
