#!/bin/bash
# The death of a follower needs no election.
kubelab kill "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"
./write 1 > writes.log
