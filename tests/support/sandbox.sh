#!/bin/sh
# Runs a command as root in a restricted sandbox, which consists of private namespaces. The machine's mounts
# and settings stay unchanged.
# Usage: sandbox.sh FOLDER "CONDITION..." COMMAND...
# FOLDER is a new folder that the sandbox may write to. Each CONDITION is one of the names that are passed to
# "has" below.
set -eu
folder=$1 conditions=$2; shift 2
has() { case " $conditions " in *" $1 "*) ;; *) false ;; esac; }
next() { SANDBOX_STAGE=$1; export SANDBOX_STAGE; }
cgroups=/sys/fs/cgroup

case ${SANDBOX_STAGE:-outside} in
outside)
  # The sandbox gets a cgroup v2 group whose parent delegates no controllers.
  group=$(awk '$3 == "cgroup2" { print $2; exit }' /proc/self/mounts)/kubelab-sandbox-$$
  trap 'find "$group" -depth -type d -exec rmdir {} + || true' EXIT
  mkdir -p "$group/root"
  if has threaded-cgroup; then mkdir "$group/root/threads"; echo threaded > "$group/root/threads/cgroup.type"; fi
  next machine
  # All processes of the sandbox are killed when its first one exits.
  sh -c 'echo $$ > "$0/root/cgroup.procs"; exec "$@"' "$group" \
    unshare --mount --net --pid --ipc --uts --fork --kill-child --mount-proc sh "$0" "$folder" "$conditions" "$@"
  ;;

machine)
  mkdir "$folder/bin" "$folder/home" "$folder/tmp"
  chmod 755 "$folder"
  export HOME="$folder/home" TMPDIR="$folder/tmp" PATH="$folder/bin:$PATH:/usr/sbin:/sbin"
  unset DOCKER_HOST KUBELAB_HOME KUBECONFIG
  if has overlay-root; then
    mkdir "$folder/upper" "$folder/work" "$folder/root"
    mount -t overlay -o "lowerdir=/,upperdir=$folder/upper,workdir=$folder/work" overlay "$folder/root"
    for part in proc sys dev; do mount --rbind "/$part" "$folder/root/$part"; done
    here=$PWD
    cd "$folder/root"
    pivot_root . mnt
    umount --lazy /mnt
    cd "$here"
  fi
  mount -t tmpfs tmpfs /run
  if has dangling-docker-link; then
    mount -t tmpfs -o mode=755 tmpfs /var/lib
    ln -s /missing-disk/docker /var/lib/docker
  fi

  if has no-memory-v1; then umount $cgroups/memory; fi
  if has no-controllers-v2 || has threaded-cgroup || has no-cgroups; then umount --recursive $cgroups; fi
  if has no-controllers-v2 || has threaded-cgroup; then enter='unshare --cgroup'; fi
  next cgroups
  exec ${enter:-} sh "$0" "$folder" "$conditions" "$@"
  ;;

cgroups)
  if has no-controllers-v2 || has threaded-cgroup; then mount -t cgroup2 cgroup2 $cgroups; fi
  if has read-only-cgroups; then
    # shellcheck disable=SC2013 # /proc/self/mounts escapes spaces
    for path in $(awk '$2 ~ "^/sys/fs/cgroup" { print $2 }' /proc/self/mounts); do mount -o remount,bind,ro "$path"; done
  fi

  if has no-xt-comment; then
    extensions=$(dirname "$(find /usr/lib /usr/lib64 -maxdepth 3 -name libxt_comment.so 2>/dev/null | head -n 1)")
    export XTABLES_LIBDIR="$folder/xtables"
    cp -Rs "$extensions" "$XTABLES_LIBDIR"
    rm "$XTABLES_LIBDIR/libxt_comment.so"
  fi

  # Turn the br_netfilter settings off inside each node, because they are per network namespace. This is done
  # in a wrapper for hostname, which is the first command that a node runs.
  if has no-br-netfilter; then
    cat > "$folder/bin/hostname" <<END
#!/bin/sh
if [ -f /proc/sys/net/bridge/bridge-nf-call-iptables ]; then
  for setting in /proc/sys/net/bridge/bridge-nf-call-*; do echo 0 > "\$setting"; done
  mount -t tmpfs -o ro tmpfs /proc/sys/net/bridge
fi
exec $(command -v hostname) "\$@"
END
    chmod +x "$folder/bin/hostname"
  fi

  # A seccomp filter makes the kernel behave as if it was built without nftables, or without any packet
  # filter.
  if has no-nftables; then set -- perl "${0%/*}/without-netfilter.pl" "$(if has no-iptables; then echo all; fi)" "$@"; fi
  if has no-sys-admin; then set -- setpriv --bounding-set -sys_admin "$@"; fi
  next inside
  if has one-id; then exec unshare --map-root-user --mount --net --uts sh "$0" "$folder" "$conditions" "$@"; fi
  has user-namespace || exec sh "$0" "$folder" "$conditions" "$@"

  # Root in this user namespace is an ordinary user of the machine, and owns none of its files.
  chown 100000:100000 "$HOME" "$TMPDIR"
  unshare --user sleep infinity &
  while [ "$(readlink /proc/$!/ns/user)" = "$(readlink /proc/$$/ns/user)" ]; do sleep 0.1; done
  for map in uid_map gid_map; do echo '0 100000 65536' > /proc/$!/$map; done
  exec nsenter --user --target $! unshare --mount --net --uts sh "$0" "$folder" "$conditions" "$@"
  ;;

inside)
  mount -t tmpfs tmpfs /run
  ip link set lo up
  hostname sandbox
  unset SANDBOX_STAGE
  # Do not use exec, because the shell has to remain PID 1 and reap orphaned processes.
  "$@"
  ;;
esac
