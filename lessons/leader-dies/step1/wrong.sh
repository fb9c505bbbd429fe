#!/bin/bash
# Killing a follower does not trigger a leader election.
kubelab kill "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"
./write 1 > writes.log
# ---
# The log is from the previous attempt, so no script was running when the leader was killed.
kubelab start etcd-1 etcd-2 etcd-3
./write 4 > writes.log & sleep 1; kubelab kill "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"; wait
kubelab start etcd-1 etcd-2 etcd-3
kubelab kill "$(kubelab status | awk '/etcd/ && /leader/ {print $1; exit}')" --watch
# Advice: already finished
# ---
# The script starts after the election.
./write 3 > writes.log
# Advice: was not the leader
# ---
# The script is running, but this is a follower. The election was in an earlier attempt.
kubelab start etcd-1 etcd-2 etcd-3
./write 4 > writes.log & sleep 1; kubelab kill "$(kubelab status | awk '/etcd/ && /follower/ {print $1; exit}')"; wait
# Advice: was not the leader
