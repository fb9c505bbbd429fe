#!/bin/sh
# The init process of a node. It starts the node's main process, forwards signals to it, and reaps orphaned
# processes.

# Drop the SYS_TIME capability (bit 25), so that not even a privileged pod can set the clock, which the node
# shares with the host.
mask=$(sed -n 's/^CapBnd:[[:space:]]*//p' /proc/self/status)
if [ $((0x${mask:-0} >> 25 & 1)) = 1 ]; then
  # Fail if setpriv has already run. Without the SETPCAP capability, setpriv succeeds but changes nothing.
  [ -z "${KUBELAB_RAN_SETPRIV:-}" ] || { echo 'the node cannot give up the capability SYS_TIME' >&2; exit 1; }
  export KUBELAB_RAN_SETPRIV=1
  exec setpriv --bounding-set=-sys_time --inh-caps=-sys_time sh "$0" "$@"
fi

"$@" &
child=$!
trap 'kill -TERM $child' TERM INT
# `wait` also returns when a signal arrives or an orphan exits, so repeat it until the main process has
# exited.
while kill -0 $child 2>/dev/null; do wait $child; code=$?; done
exit "${code:-1}"
