#!/bin/sh
# Runs a command on a node as the lesson's restricted root user. Usage: enter.sh COMMAND...
# A node has its own files, but shares the host's devices and kernel. This script hides the host's devices
# from the command, makes the kernel settings read-only, and drops the capabilities that could undo these
# restrictions.
set -e
if [ -e "${0%/*}/needs-allowlist" ] && [ ! -e /run/kubelab/allowlist ]; then
  echo "The node is still starting." >&2
  exit 1
fi
[ "$1" = --unshared ] || exec unshare --mount --propagation slave sh "$0" --unshared "$@"
shift

own=/run/lesson
mkdir -p $own /run/lesson-dev
mount --bind "${0%/kit/*}" $own

# Bind-mount the host's programs first, because they may be in a folder that the mounts below hide.
for link in "$own"/kit/bound/*; do
  [ -e "$link" ] || continue
  place=$own/kit/bin/${link##*/}
  [ -e "$place" ] || : >"$place"
  mount --bind "$link" "$place"
done
# Give the lesson private folders at these paths, except on a node with systemd. Such a node is a container,
# and its units and SSH sessions must see the same files as the lesson.
[ -e $own/kit/has-systemd ] || for folder in root home opt tmp var/tmp; do
  [ -d /$folder ] || mkdir -p /$folder
  mount --bind $own/files/$folder /$folder
done

mount -t tmpfs -o mode=755 tmpfs /run/lesson-dev
cd /run/lesson-dev
for device in null zero random urandom tty; do
  : >$device
  mount --bind /dev/$device $device
done
mkdir -m 1777 pts shm
mount -t devpts -o newinstance,ptmxmode=666 devpts pts
ln -s pts/ptmx /proc/self/fd .
ln -s fd/0 stdin
ln -s fd/1 stdout
ln -s fd/2 stderr
mount --rbind /run/lesson-dev /dev
for path in /sys /proc/sys /proc/sysrq-trigger /proc/irq /proc/bus; do
  [ ! -e $path ] || mount -o bind,ro $path $path
done

cd /root
unset OLDPWD
export HOME=/root USER=root LOGNAME=root SHELL=/bin/bash LANG=C.UTF-8 TERM=xterm-256color PATH="$own/kit/bin:$PATH:$own/kit/spare"
kept=+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+net_bind_service,+net_raw,+net_admin,+audit_write
exec setpriv --inh-caps=-all --bounding-set=-all,$kept "$@"
