#!/bin/bash
kubelab start etcd-1 etcd-2 etcd-3
leader=$(kubelab status | awk '/etcd/ && /leader/ {print $1}')
./write 5 > writes.log & sleep 2; kubelab kill "$leader"; wait
