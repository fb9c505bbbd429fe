#!/bin/bash
# The old leader rejoins as a follower.
kubelab status | awk '/etcd/ && /down/ {print $1}' > answer
kubelab start "$(cat answer)"
