#!/bin/bash
# With only one follower cut off, the leader still has a majority.
kubelab cut "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"
# ---
# This is a follower. The election was in an earlier attempt.
kubelab reconnect etcd-1 etcd-2 etcd-3
leader=$(kubelab status | awk '/etcd/ && /leader/ {print $1; exit}')
kubelab cut "$leader" --watch
kubelab reconnect "$leader"
kubelab cut "$(kubelab status | grep -v "$leader" | awk '/etcd/ && /follower/ {print $1; exit}')"
kubectl delete configmap after-the-split --ignore-not-found
kubectl create configmap after-the-split
# Advice: you disconnected a follower
# ---
# The ConfigMap is from the previous attempt, before the leader was disconnected.
kubelab reconnect etcd-1 etcd-2 etcd-3
sleep 4
kubelab cut "$(kubelab status | awk '/etcd/ && /leader/ {print $1; exit}')" --watch
# Advice: before the split
kubectl delete configmap after-the-split
