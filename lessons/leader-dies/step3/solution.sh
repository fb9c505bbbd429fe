#!/bin/bash
kubelab start etcd-1 etcd-2 etcd-3
# During an election, no member is the leader.
until leader=$(kubelab status | awk '/etcd/ && /leader/ {print $1; exit}'); [ -n "$leader" ]; do sleep 1; done
echo "$leader" > answer
