#!/bin/bash
# The leader still has a majority.
kubelab cut "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"
