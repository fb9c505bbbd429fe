#!/bin/sh
# Sourced by init.sh. It moves the node into the cgroup $cgroup, so that limits, pause and kill apply to
# everything on the node. If the machine does not allow that, the node runs without cgroups.
# $KUBELAB_CONTROLLERS limits the cgroup v2 controllers that are enabled.
# $KUBELAB_OWN_CGROUPS is set if the cgroup that the node enters will be the root of its cgroup namespace: see
# own-cgroups.sh.
# shellcheck disable=SC2154 # the script that sources this one sets some variables
root=/sys/fs/cgroup
lab_cgroup=${cgroup%/*}

# Raises the CPU weight of the lab's cgroup. By default, all of the lab's nodes together get the same CPU
# share as a single process or session in the root cgroup. On a busy machine, the nodes would then starve and
# become NotReady.
share_cpu() { # file, weight of one node, maximum weight
  [ -f "$1" ] || return 0
  weight=0
  for _ in "${1%/*}"/*/; do weight=$((weight + $2)); done
  echo $((weight < $3 ? weight : $3)) > "$1"
}
is_in_root() { grep -Eq "$1" /proc/self/cgroup; }

# These functions set $problem if they fail.
enter_v2() {
  type=$(cat $root/cgroup.type 2>/dev/null)
  case ${type:-domain} in domain) ;; *) problem="the cgroup at $root has the type \"$type\""; return ;; esac
  in_root=$(is_in_root '^0::/$' && echo yes)
  # A process cannot enter a cgroup that passes controllers to its children, as that of the node's last run
  # does.
  [ -z "${KUBELAB_OWN_CGROUPS:-}" ] || find "$root/$cgroup/init" -depth -type d -exec rmdir {} + 2>/dev/null
  if ! { mkdir -p "$root/$cgroup/init" && echo $$ > "$root/$cgroup/init/cgroup.procs"; } 2>/dev/null; then
    rmdir "$root/$cgroup/init" "$root/$cgroup" 2>/dev/null
    problem="$root is not writable"
    return
  fi
  for level in $root "$root/$lab_cgroup" "$root/$cgroup"; do
    for controller in ${KUBELAB_CONTROLLERS:-$(cat "$level/cgroup.controllers")}; do
      echo "+$controller" > "$level/cgroup.subtree_control" 2>/dev/null
    done
  done
  [ -z "$in_root" ] || share_cpu "$root/$lab_cgroup/cpu.weight" 400 10000
}

enter_v1() {
  # runc needs the devices controller, and joins every hierarchy in the mount table.
  for hierarchy in $root/devices $(awk '$3 ~ /^cgroup2?$/ && $2 ~ "^/sys/fs/cgroup/" { print $2 }' /proc/self/mounts); do
    [ -f "$hierarchy/cgroup.procs" ] || { problem="no cgroup file system is mounted at $hierarchy"; return; }
    [ -w "$hierarchy" ] || { problem="$hierarchy is not writable"; return; }
  done
  in_root=$(is_in_root '^[0-9]+:([^:]*,)?cpu(,[^:]*)?:/$' && echo yes)
  for hierarchy in "$root"/*/; do
    [ "$hierarchy" != $root/unified/ ] || [ -n "${KUBELAB_OWN_CGROUPS:-}" ] || continue
    [ -f "${hierarchy}cgroup.procs" ] || continue
    mkdir -p "$hierarchy$cgroup" 2>/dev/null || continue
    if [ "$hierarchy" = $root/cpuset/ ]; then
      for level in "$lab_cgroup" "$cgroup"; do
        cat $root/cpuset/cpuset.cpus > "$hierarchy$level/cpuset.cpus"
        cat $root/cpuset/cpuset.mems > "$hierarchy$level/cpuset.mems"
      done
    fi
    echo $$ > "$hierarchy$cgroup/cgroup.procs" 2>/dev/null
  done
  [ -z "$in_root" ] || share_cpu "$root/cpu/$lab_cgroup/cpu.shares" 4096 262144
}

problem=
if [ -f $root/cgroup.controllers ]; then enter_v2
elif [ -z "$(ls $root 2>/dev/null)" ]; then problem="no cgroup file system is mounted at $root"
else enter_v1
fi

if [ -n "$problem" ]; then
  echo "lacks cgroups $problem"
  # runc does not start without a cgroup file system, but its rootless mode accepts a read-only one. Mounting
  # from a new cgroup namespace keeps the options of the machine's own mount unchanged.
  [ -f $root/cgroup.controllers ] || must unshare --cgroup mount -t cgroup2 cgroup2 $root
  must mount -o remount,bind,ro $root
fi
