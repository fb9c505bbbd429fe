#!/bin/sh
# Runs in a new cgroup namespace, whose root is the cgroup that init.sh has entered. It makes that cgroup the
# root of each mounted hierarchy, as in a container, and then runs COMMAND in the cgroup "node" below it.
# CNI plugins mount cgroup2 and attach programs to its root. In the host's cgroup namespace, that would reset
# the host's mount options and affect the host's processes.
# Usage: own-cgroups.sh CGROUP COMMAND...
must() { "$@" || { echo "error: cannot set up the node's own cgroups: $* failed" >&2; exit 1; }; }

own=$1; shift
[ ! -f /sys/fs/cgroup/cgroup.controllers ] || own=$own/init
staged=/run/kubelab/cgroup
must mkdir -p $staged
# shellcheck disable=SC2013 # /proc/self/mounts escapes spaces
for hierarchy in $(awk '$3 ~ /^cgroup2?$/ && $2 ~ "^/sys/fs/cgroup" { print $2 }' /proc/self/mounts | sort -u); do
  [ -d "$hierarchy/$own" ] || continue
  must mount --bind "$hierarchy/$own" $staged
  # In a user namespace, the host's mount may be locked. It is then only covered.
  umount "$hierarchy" 2>/dev/null
  must mount --move $staged "$hierarchy"
done
rmdir $staged

cgroup=node
. "$(dirname "$0")/cgroup.sh"
exec "$@"
