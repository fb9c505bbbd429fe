#!/bin/sh
# Sourced by init.sh in the node's mount namespace. It gives the node its own root file system: an overlay of
# the host's programs (see allowlist.sh), whose changes are stored in the node's data folder. $name and $data
# must be set. $hidden is empty if the node may see the folders of all members of its lab.
# $KUBELAB_MOUNTS lists the host paths that the node may write to, one per line. They are staged in
# /run/kubelab/mounts.
# $KUBELAB_BUNDLES is a folder that the host changes while the node runs. It is bind-mounted, because an
# overlay would not show the changes. If $KUBELAB_FOR_LESSONS is set, the node sees less of /etc, and no
# package database.
# shellcheck disable=SC2154 # the script that sources this one sets some variables

must() { "$@" || { echo "error: cannot set up the node's own file system: $* failed" >&2; exit 1; }; }

must mkdir -p "$data/stage" "$data/files" "$data/etc/kubernetes"
lab=$(readlink -f "$data/../..")
# List the host's file systems as "type path" lines, parents first. Kernel file systems and container mounts
# are skipped.
file_systems=$(
  sed -E 's/^([^ ]+ ){4}([^ ]+) .* - ([^ ]+) .*/\3 \2/; s/\\/\\0/g' /proc/self/mountinfo |
    grep -Ev '^(autofs|nsfs) | /(etc)?$| /(proc|sys|dev|run|var/lib/(docker|containerd|containers|kubelet))(/|$)' |
    LC_ALL=C sort -u -k 2
)

# Overlays use paths relative to this folder, because mount options cannot contain a comma or a colon.
started_in=$PWD
scripts=$(readlink -f "$(dirname "$0")")
must mount -t tmpfs -o mode=700 tmpfs "$data/stage"
must cd -P "$data/stage"
must mkdir root lower kept
must mount --bind .. kept

in_user_namespace=
[ ! -e /proc/self/uid_map ] || grep -q 4294967295 /proc/self/uid_map || in_user_namespace=yes

# Prints the folder that stores the changes of the overlay at this path. The root's path is empty.
changes_of() { if [ -z "$1" ]; then echo files/root; else printf 'files/%.12s\n' "$(printf %s "$1" | sha256sum)"; fi; }

. "$scripts/locked-mounts.sh"
. "$scripts/allowlist.sh"
[ ! -d kept/files/root ] || . "$scripts/earlier-layers.sh"

overlay() { # host folder (lower layer), folder for changes (upper layer), mount point
  if [ ! -d "kept/$2" ]; then
    mkdir -p "kept/$2" "kept/$2.work" && chmod --reference="$1/" "kept/$2" || return
  # shellcheck disable=SC3066,SC3067 # dash, bash and BusyBox have -O and -G
    { [ -O "$1" ] && [ -G "$1" ]; } || chown --reference="$1/" "kept/$2" || return
  fi
  [ -d "kept/$2.work" ] || mkdir "kept/$2.work" || return

  # A path with other characters cannot be a mount option, so it is bound to one that can.
  lower=$1
  case $1 in *[!A-Za-z0-9/._-]*) lower=lower && mount --bind "$1" lower || return ;; esac
  mount -t overlay -o "lowerdir=$lower,upperdir=kept/$2,workdir=kept/$2.work,index=off${in_user_namespace:+,userxattr}" kubelab-node "$3"
  code=$?
  [ "$lower" != lower ] || umount lower
  return $code
}
list_in_image() {
  case $1 in
    *[!A-Za-z0-9/._-]* | */node_modules) ;;
    /bin* | /lib* | /nix/* | /sbin* | /usr/*) echo "$1 root/.image$1 overlay lowerdir=$1:empty" >>image-mounts ;;
  esac
}
bind_read_only() { mount --bind "$1" "root$1" && mount -o remount,bind,ro "root$1"; }

# Some file systems, such as NFS or a container's own overlay, cannot be the upper layer of an overlay. In
# that case, changes are kept in memory, except in the folders where users keep their files.
in_memory=
if overlay base files/root root && mkdir root/.kubelab-probe 2>/dev/null; then
  rmdir root/.kubelab-probe
else
  echo "warning: $data cannot hold an overlay: changes to the node's system folders, such as /etc, only last until it stops" >&2
  in_memory=yes
  export KUBELAB_KUBELET_TEMPORARY_ROOT=true
  umount root 2>/dev/null
  must umount kept
  must overlay base files/root root
fi
# Releases until 0.7.0 created an empty mount point here, which would hide the name servers in the lower
# layer.
stale=kept/etc/resolv.conf
[ -L $stale ] || [ ! -f $stale ] || [ -s $stale ] || must rm $stale
must overlay base-etc etc root/etc
# Static pod manifests may be written while the node is down, so they must stay on disk.
[ -z "$in_memory" ] || { must mkdir -p root/etc/kubernetes; must mount --bind ../etc/kubernetes root/etc/kubernetes; }
[ -z "$in_memory" ] || for folder in data home mnt opt root srv tmp var; do
  [ ! -L base/$folder ] || continue
  # The folder is where the upper layer would have it. It needs the lower layer's mount points.
  must mkdir -p root/$folder ../files/root/$folder
  [ ! -d base/$folder ] || must cp -aT base/$folder ../files/root/$folder
  must mount --bind ../files/root/$folder root/$folder
done

# IMAGE_TREE in node-data.ts: the lower layers, so that saves can tell the system's files from the user's. An
# overlay without an upper layer is read-only.
must mkdir empty
printf '%s\n' 'base root/.image none bind' 'base-etc root/.image/etc none bind' >image-mounts

while read -r type path; do
  # Skip missing paths. The mount may be hidden by another mount, or the node may have removed its mount
  # point.
  [ -n "$path" ] && [ -e "root$path" ] && [ -e "$path" ] || continue
  if [ "$type" = own ]; then must overlay "base$path" "$(changes_of "$path")" "root$path"; continue; fi
  if [ -d "$path" ] && [ "$type" != squashfs ]; then
    overlay "$path" "$(changes_of "$path")" "root$path" 2>/dev/null && { list_in_image "$path"; continue; }
  fi
  # Use a read-only bind mount for a single file, or for a file system that does not support overlays, such as
  # vfat.
  bind_read_only "$path" || umount "root$path" 2>/dev/null
done <<END
$layers
END
must mount --all --no-canonicalize --fstab image-mounts

# A new sysfs lists the node's network interfaces. The kernel may refuse one in a user namespace, where the
# node then shares the host's.
if mount -t sysfs -o nosuid,nodev,noexec sysfs root/sys 2>/dev/null; then
  # Container runtimes detect AppArmor and SELinux by their file systems.
  for part in fs/cgroup kernel/security fs/selinux; do [ ! -d /sys/$part ] || must mount --rbind /sys/$part root/sys/$part; done
else
  must mount --rbind /sys root/sys
fi
# CNI plugins pin their BPF programs here under fixed names, so this folder must never be the host's.
[ ! -d root/sys/fs/bpf ] || mount -t bpf -o mode=700 bpf root/sys/fs/bpf 2>/dev/null || must mount -t tmpfs -o mode=700 tmpfs root/sys/fs/bpf
# /proc and /dev are shared with the host. /run holds the engine's sockets and state, and disappears with the
# node.
for part in proc dev; do must mount --rbind "/$part" "root/$part"; done
[ ! -d /dev/shm ] || must mount -t tmpfs -o mode=1777,nosuid,nodev tmpfs root/dev/shm
must mount -t tmpfs -o mode=755 tmpfs root/run
must mkdir -p root/run/lock root/run/kubelab/mounts root/run/machine
[ ! -d "$KUBELAB_BUNDLES" ] || must bind_read_only "$(readlink -f "$KUBELAB_BUNDLES")"
# "kubelab restart" runs edited sources, so they are bind-mounted too, unless that would uncover the lab's
# folder.
sources=$(readlink -f "${KUBELAB_BUNDLES%/.cache/members}/packages" || true)
[ ! -d "$KUBELAB_BUNDLES" ] || [ "${lab#"$sources"/}" != "$lab" ] || must bind_read_only "$sources"

# The node copies the reference plugins from here to its own /opt/cni/bin.
[ ! -d /opt/cni/bin ] || { must mkdir root/run/kubelab/host-cni; must mount --bind -o ro /opt/cni/bin root/run/kubelab/host-cni; }

index=0
while IFS= read -r path; do
  [ -n "$path" ] || continue
  [ -e "$path" ] || must mkdir -p "$path"
  if [ -d "$path" ]; then must mkdir "root/run/kubelab/mounts/$index"; else must touch "root/run/kubelab/mounts/$index"; fi
  must mount --bind "$path" "root/run/kubelab/mounts/$index"
  index=$((index + 1))
done <<END
$KUBELAB_MOUNTS
END

# A node sees only its own part of the lab's folder. That folder holds the private keys of all nodes and
# components, which a pod could otherwise read through a hostPath volume.
! is_allowed "${lab%/*}" || must mount -t tmpfs -o mode=700,size=1m tmpfs "root${lab%/*}"
if [ -n "$hidden" ]; then
  must mkdir -p "root$lab"
  must mount -t tmpfs -o mode=700,size=1m tmpfs "root$lab"
  parts="members/$name data/$name data/shared-volumes"
else
  parts='members data'
fi
for part in $parts; do
  must mkdir -p "$lab/$part" "root$lab/$part"
  must mount --bind "$lab/$part" "root$lab/$part"
done

must cd root
must env PATH="$PATH:/usr/sbin:/sbin" pivot_root . run/machine
must cd /
must umount --lazy /run/machine
rmdir /run/machine
# Lessons wait for this marker file. It signals that the node can no longer see the host's files.
[ -z "${KUBELAB_FOR_LESSONS:-}" ] || : >/run/kubelab/allowlist
cd "$started_in" 2>/dev/null || true
unset KUBELAB_FOR_LESSONS KUBELAB_MOUNTS KUBELAB_BUNDLES
