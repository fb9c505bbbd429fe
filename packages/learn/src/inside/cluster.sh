#!/bin/sh
# Sets up the nodes and the StorageClass that Killercoda's scenarios expect, after a reset. Usage: cluster.sh
# 1node|2nodes
set -e
if [ "$1" = 1node ]; then
  # Delete the node, because a cordoned node would still run DaemonSet pods. Its kubelet does not register the
  # node again, and the next reset restores the Node object.
  kubectl delete node node01
else
  kubectl taint node controlplane node-role.kubernetes.io/control-plane:NoSchedule
fi

kubectl delete storageclass --all --wait=false
kubectl create -f - <<'END'
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-path
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
END
