#!/bin/bash
. /opt/lesson/check.sh

manifest=/etc/kubernetes/manifests/kube-apiserver.yaml
flag='--authorization-mode=(Node,RBAC|RBAC,Node)'
! file_has $manifest authorisation || fail "The manifest still has the misspelled flag."
file_has $manifest "$flag" && ! file_has $manifest AlwaysAllow ||
  fail "The manifest needs --authorization-mode=Node,RBAC and no other mode. Without that flag, Kubernetes allows every request."
apiserver_has "$flag" || fail "The flag is correct, but the API server is not ready yet."
echo "The kubelet has started the API server from the corrected manifest."
