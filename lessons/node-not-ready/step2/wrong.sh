#!/bin/bash
# Restarting does not help, because the kubelet reads the same broken configuration again.
ssh node01 systemctl restart kubelet
# ---
# A copy of the certificate hides the wrong setting, but does not correct it.
ssh node01 'cp /etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/cluster-ca.crt; systemctl restart kubelet'
kubectl wait --for=condition=Ready node/node01 --timeout=60s
# Advice: Correct the setting
ssh node01 rm /etc/kubernetes/pki/cluster-ca.crt
