#!/bin/sh
# First process of a node in namespaces: sets up what is the node's own, goes on as the node's reaper.
# Usage: init.sh NAME CGROUP DATA HIDDEN COMMAND...
name=$1; cgroup=$2; data=$3; hidden=$4; shift 4

hostname "$name"
mount --make-rprivate /

# Name servers of the machine. systemd-resolved's own address answers on the machine only; it keeps the real ones beside.
names=/etc/resolv.conf
if grep -q '^nameserver *127\.' "$names" && [ -f /run/systemd/resolve/resolv.conf ]; then
  names=/run/systemd/resolve/resolv.conf
fi
servers=$(cat "$names" 2>/dev/null)
target=$(readlink -f /etc/resolv.conf)

. "$(dirname "$0")/own-files.sh"

# A login or a unit of systemd names places in the machine's /run. runc would look for them in the node's, and fail every exec.
unset XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS NOTIFY_SOCKET
[ -d "${TMPDIR:-}" ] || unset TMPDIR

# /etc/resolv.conf often leads below /run, which is empty now.
case "$target" in
  /run/*)
    mkdir -p "${target%/*}"
    printf '%s\n' "$servers" > "$target" ;;
  *)
    if [ "$names" != /etc/resolv.conf ]; then
      printf '%s\n' "$servers" > /run/resolv.conf
      mount --bind /run/resolv.conf "$target"
    fi ;;
esac

# Processes in the root cgroup have one share of the CPU each (or each session has), and so has the whole cgroup of the lab's nodes. On a
# busy machine all nodes together would get as little as one member of the control plane, and would be taken for dead.
lab_cgroup=${cgroup%/*}
share_cpu() { # file, weight of one node, greatest weight
  weight=0
  for node in "${1%/*}"/*/; do weight=$((weight + $2)); done
  echo $((weight < $3 ? weight : $3)) > "$1"
}
is_in_root() { grep -Eq "$1" /proc/self/cgroup; }

# Into the node's cgroup, so that limits, pause and kill hold for everything on it.
if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
  mkdir -p "/sys/fs/cgroup/$cgroup/init"
  in_root=$(is_in_root '^0::/$' && echo yes)
  echo $$ > "/sys/fs/cgroup/$cgroup/init/cgroup.procs"
  for level in "/sys/fs/cgroup" "/sys/fs/cgroup/$lab_cgroup" "/sys/fs/cgroup/$cgroup"; do
    for controller in $(cat "$level/cgroup.controllers"); do
      echo "+$controller" > "$level/cgroup.subtree_control" 2>/dev/null
    done
  done
  [ -z "$in_root" ] || share_cpu "/sys/fs/cgroup/$lab_cgroup/cpu.weight" 400 10000
else
  in_root=$(is_in_root '^[0-9]+:([^:]*,)?cpu(,[^:]*)?:/$' && echo yes)
  for hierarchy in /sys/fs/cgroup/*/; do
    [ "$hierarchy" = /sys/fs/cgroup/unified/ ] && continue
    mkdir -p "$hierarchy$cgroup" 2>/dev/null || continue
    if [ "$hierarchy" = /sys/fs/cgroup/cpuset/ ]; then
      for level in "$lab_cgroup" "$cgroup"; do
        cat /sys/fs/cgroup/cpuset/cpuset.cpus > "$hierarchy$level/cpuset.cpus"
        cat /sys/fs/cgroup/cpuset/cpuset.mems > "$hierarchy$level/cpuset.mems"
      done
    fi
    echo $$ > "$hierarchy$cgroup/cgroup.procs" 2>/dev/null
  done
  [ -z "$in_root" ] || share_cpu "/sys/fs/cgroup/cpu/$lab_cgroup/cpu.shares" 4096 262144
fi

exec sh "$(dirname "$0")/../../../../node/src/reap.sh" "$@"
