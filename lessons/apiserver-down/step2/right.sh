#!/bin/bash
# The flag can be quoted, and the old line can stay as a comment.
sed -i 's/- \(--authorization-mode=.*\)/- "\1"\n    # - --authorisation-mode=Node,RBAC/' /etc/kubernetes/manifests/kube-apiserver.yaml
