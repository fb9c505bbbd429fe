#!/bin/sh
# The init process of a node. It starts the node's main process, forwards signals to it, and reaps orphaned processes.

# A node shares the machine's clock. It gives up SYS_TIME (bit 25), so that not even a privileged pod gets that capability.
mask=$(sed -n 's/^CapBnd:[[:space:]]*//p' /proc/self/status)
if [ $((0x${mask:-0} >> 25 & 1)) = 1 ]; then
  # Without SETPCAP, setpriv succeeds and changes nothing.
  [ -z "${KUBELAB_RAN_SETPRIV:-}" ] || { echo 'the node cannot give up the capability SYS_TIME' >&2; exit 1; }
  export KUBELAB_RAN_SETPRIV=1
  exec setpriv --bounding-set=-sys_time --inh-caps=-sys_time sh "$0" "$@"
fi

"$@" &
child=$!
trap 'kill -TERM $child' TERM INT
# `wait` also returns for every signal and orphan, so it is repeated until the main process has exited.
while kill -0 $child 2>/dev/null; do wait $child; code=$?; done
exit "${code:-1}"
