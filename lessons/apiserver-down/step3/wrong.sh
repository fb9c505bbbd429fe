#!/bin/bash
# Restarting does not help, because the kubelet still cannot parse the manifest.
systemctl restart kubelet
# ---
# Deleting the line removes the error, but also the new flag.
sed -i 's/^ *- --event-ttl/#&/' /etc/kubernetes/manifests/kube-apiserver.yaml
until kubectl get nodes --request-timeout=2s; do sleep 1; done
# Advice: no longer has the flag
sed -i '/--event-ttl/s/^#//' /etc/kubernetes/manifests/kube-apiserver.yaml
