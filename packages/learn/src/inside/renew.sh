#!/bin/sh
# Removes the previous lesson's processes and files from a node. Usage: renew.sh [NAME]
# With NAME, the files of the home and temporary folders are first copied to /run/lesson/earlier/NAME.
set -e
lesson=${0%/kit/*}

# Kill the processes that were started with KUBELAB_LESSON set. Terminals must stay open, because a lesson may
# be started from one. A terminal's shell is not killed, because only its child processes start with that
# variable.
# shellcheck disable=SC2013 # the paths have no spaces
for environ in $(grep -ls KUBELAB_LESSON=1 /proc/[0-9]*/environ); do
  pid=${environ#/proc/}
  kill -KILL "${pid%/*}" 2>/dev/null || true
done

# On a node with systemd, a lesson uses the node's own folders (see enter.sh).
files=$lesson/files
[ ! -e "$lesson/kit/has-systemd" ] || files=

if [ -n "${1:-}" ] && [ -d "$files/root" ]; then
  mkdir -p "$lesson/earlier/$1"
  cd "$files/"
  find root home opt tmp var/tmp -xdev '(' -path root/.kube -o -path opt/cni -o -path opt/containerd ')' -prune -o \
    '(' -type f -o -type l ')' -print0 2>/dev/null | tar -c --null -T - | tar -xp -C "$lesson/earlier/$1"
fi

# Empty these folders instead of deleting them, because open terminals have them mounted.
for folder in "$files/root" "$files/home" "$lesson/files/opt" "$files/tmp" "$files/var/tmp" "$lesson/runs"; do
  mkdir -p "$folder"
  find "$folder" -xdev -mindepth 1 -delete
done
chmod 1777 "$files/tmp" "$files/var/tmp"
mkdir -p /home /opt /var/tmp /mnt /srv /etc/kubernetes/manifests

# Lessons also create static pods and folders such as /data. To find them, the node's original entries are
# recorded in a file before the first lesson. That file is discarded when the node's image changes.
first=/var/lib/lesson-first-files
list() {
  find / /mnt /srv /etc/kubernetes/manifests -mindepth 1 -maxdepth 1
  [ -n "$files" ] || find /opt /var/lib -mindepth 1 -maxdepth 1 '(' -path '/opt/*' ! -name cni ! -name containerd -o -name '*etcd*' ')'
}
[ -f $first ] || list >$first
list | grep -vxF -f $first | while IFS= read -r path; do
  # Skip mount points, because their content is not the node's own.
  grep -qF " $path" /proc/self/mountinfo || find "$path" -xdev -delete
done

mkdir -m 700 "$files/root/.kube"
cp "$lesson/kit/kubeconfig" "$files/root/.kube/config"
printf 'set nocompatible expandtab tabstop=2 shiftwidth=2 backspace=2\n' >"$files/root/.vimrc"
if [ -z "$files" ]; then
  # Scenarios edit this file with sed, and expect YAML.
  kubectl config view --raw --kubeconfig "$lesson/kit/kubeconfig" >/root/.kube/config
  sh "$lesson/kit/restrict-units.sh"
  # The previous lesson may have broken these services. The reset repairs them.
  systemctl try-restart ssh cron || true
fi

# Lessons call these programs by name, and not every machine has them.
mkdir -p "$lesson/kit/spare"
for tool in vi wget watch nc nslookup less bc xxd ping; do
  ! command -v busybox >/dev/null || ln -sf "$(command -v busybox)" "$lesson/kit/spare/$tool"
done
