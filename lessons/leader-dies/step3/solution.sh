#!/bin/bash
kubelab start etcd-1 etcd-2 etcd-3
kubelab status | awk '/etcd/ && /leader/ {print $1}' > answer
