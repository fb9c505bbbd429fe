#!/bin/bash
# 2 CPUs are free in total, but each node has only 1, so a request of 1500m does not fit.
sed -i 's/requests: {cpu: .*}/requests: {cpu: 1500m}/' report.yaml
kubectl replace --force -f report.yaml
