#!/bin/bash
# Less than the 2 CPUs that are left in all is still more than one node has.
sed -i 's/requests: {cpu: .*}/requests: {cpu: 1500m}/' report.yaml
kubectl replace --force -f report.yaml
