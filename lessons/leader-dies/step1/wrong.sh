#!/bin/bash
# Killing a follower does not trigger a leader election.
kubelab kill "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"
./write 1 > writes.log
