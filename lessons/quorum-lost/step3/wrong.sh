#!/bin/bash
# Writes fail while only one etcd member is running.
kubectl create configmap back --request-timeout=1s
