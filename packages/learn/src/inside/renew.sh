#!/bin/sh
# Removes the previous lesson's processes and files from a node. Usage: renew.sh
set -e
lesson=${0%/kit/*}

# Terminals stay open, because a lesson may be started from one. Only their child processes have
# KUBELAB_LESSON set, not the shells themselves.
for environ in $(grep -ls KUBELAB_LESSON=1 /proc/[0-9]*/environ); do
  pid=${environ#/proc/}
  kill -KILL "${pid%/*}" 2>/dev/null || true
done

# The folders themselves stay, because open terminals have them mounted.
for folder in files/root files/home files/opt files/tmp files/var/tmp runs; do
  mkdir -p "$lesson/$folder"
  find "$lesson/$folder" -xdev -mindepth 1 -delete
done
chmod 1777 "$lesson/files/tmp" "$lesson/files/var/tmp"
mkdir -p /home /opt /var/tmp /mnt /srv /etc/kubernetes/manifests

# Lessons also create static pods and folders such as /data. The first lesson lists the node's original entries, in a file that is
# discarded when the node's image changes.
first=/var/lib/lesson-first-files
list() { find / /mnt /srv /etc/kubernetes/manifests -mindepth 1 -maxdepth 1; }
[ -f $first ] || list >$first
list | grep -vxF -f $first | while IFS= read -r path; do
  # Mounts do not belong to the node, so they are kept.
  grep -qF " $path" /proc/self/mountinfo || find "$path" -xdev -delete
done

mkdir -m 700 "$lesson/files/root/.kube"
cp "$lesson/kit/kubeconfig" "$lesson/files/root/.kube/config"
printf 'set nocompatible expandtab tabstop=2 shiftwidth=2 backspace=2\n' >"$lesson/files/root/.vimrc"

# Lessons call these programs by name, and not every machine has them.
mkdir -p "$lesson/kit/spare"
for tool in vi wget watch nc nslookup less bc xxd ping; do
  ! command -v busybox >/dev/null || ln -sf "$(command -v busybox)" "$lesson/kit/spare/$tool"
done
