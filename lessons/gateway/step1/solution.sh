#!/bin/bash
sed -i 's/gatewayClassName: .*/gatewayClassName: kubelab/' gateway.yaml
kubectl apply -f gateway.yaml
