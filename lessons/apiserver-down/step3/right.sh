#!/bin/bash
# 120m is the same duration.
sed -i 's/--event-ttl=2h/--event-ttl=120m/' /etc/kubernetes/manifests/kube-apiserver.yaml
until kubectl get pod -n kube-system kube-apiserver-controlplane -o yaml --request-timeout=2s | grep -q 120m; do sleep 1; done
