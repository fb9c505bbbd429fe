#!/bin/bash
# Cleaning up by hand teaches the controller nothing.
kubectl delete greeting second
kubectl delete configmap second
