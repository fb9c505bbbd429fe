#!/bin/sh
# The first process of a node in namespaces. It sets up the node's environment, and then becomes its init process.
# Usage: init.sh NAME CGROUP DATA HIDDEN COMMAND...
name=$1; cgroup=$2; data=$3; hidden=$4; shift 4

hostname "$name"
mount --make-rprivate /

# Uses the host's name servers. The stub address of systemd-resolved only works on the host, so its upstream servers are used instead.
names=/etc/resolv.conf
if grep -q '^nameserver *127\.' "$names" && [ -f /run/systemd/resolve/resolv.conf ]; then
  names=/run/systemd/resolve/resolv.conf
fi
servers=$(cat "$names" 2>/dev/null)
target=$(readlink -f /etc/resolv.conf)

. "$(dirname "$0")/own-files.sh"

# Login sessions and systemd units set these to paths in the host's /run. They do not exist in the node, so every runc exec would fail.
unset XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS NOTIFY_SOCKET
[ -d "${TMPDIR:-}" ] || unset TMPDIR

# /etc/resolv.conf is often a link into /run, which is now empty.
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

# In the root cgroup, each process or session gets the same CPU share as the whole cgroup of the lab's nodes. Without a higher weight, the
# nodes would starve on a busy machine and become NotReady.
lab_cgroup=${cgroup%/*}
share_cpu() { # file, weight of one node, greatest weight
  weight=0
  for node in "${1%/*}"/*/; do weight=$((weight + $2)); done
  echo $((weight < $3 ? weight : $3)) > "$1"
}
is_in_root() { grep -Eq "$1" /proc/self/cgroup; }

# Moves into the node's cgroup, so that limits, pause and kill apply to everything on the node.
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
