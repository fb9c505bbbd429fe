#!/bin/bash
# Nothing is written while only one member runs.
kubectl create configmap back --request-timeout=1s
