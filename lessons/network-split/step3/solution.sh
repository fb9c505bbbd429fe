#!/bin/bash
kubelab reconnect etcd-1 etcd-2 etcd-3
kubelab cut "$(kubelab status | awk '/etcd/ && /leader/ {print $1}')" --watch
kubectl create configmap after-the-split
