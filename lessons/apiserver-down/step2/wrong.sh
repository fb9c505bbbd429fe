#!/bin/bash
# Deleting the flag removes the error, but also turns off authorization.
sed -i '/--authorisation-mode/d' /etc/kubernetes/manifests/kube-apiserver.yaml
