#!/bin/bash
sed -i 's/requests: {cpu: .*}/requests: {cpu: 1}/' report.yaml
kubectl replace --force -f report.yaml
