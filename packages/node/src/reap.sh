#!/bin/sh
# The init process of a node. It starts the node's main process, forwards signals to it, and reaps orphaned processes.
"$@" &
child=$!
trap 'kill -TERM $child' TERM INT
# `wait` also returns for every signal and orphan, so it is repeated until the main process has exited.
while kill -0 $child 2>/dev/null; do wait $child; code=$?; done
exit "${code:-1}"
