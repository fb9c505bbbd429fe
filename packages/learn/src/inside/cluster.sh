#!/bin/sh
# Gives a cluster that was just reset the nodes and the storage class that Killercoda's scenarios count on. Usage: cluster.sh 1node|2nodes
set -e
if [ "$1" = 1node ]; then
  # A cordoned node would still get the pods of DaemonSets. The kubelet does not register again, and the next reset brings its Node back.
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
