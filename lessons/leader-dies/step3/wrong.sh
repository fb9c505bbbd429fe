#!/bin/bash
# The old leader does not get its office back.
kubelab status | awk '/etcd/ && /down/ {print $1}' > answer
kubelab start "$(cat answer)"
