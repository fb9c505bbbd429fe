#!/bin/bash
# With only one follower cut off, the leader still has a majority.
kubelab cut "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"
