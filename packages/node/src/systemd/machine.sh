#!/bin/bash
# Manages the configuration of a node with systemd.
#   machine.sh install           installs the lab's default files
#   machine.sh save              prints the configuration as a base64 archive; identical configurations give
#                                identical archives
#   machine.sh restore MOUNT...  restores the archive from stdin, skips the given host mounts, and prints the
#                                changed paths
# KUBELAB_ROOT replaces the root folder in tests.
set -e -o pipefail
export LC_ALL=C
cd "${KUBELAB_ROOT:-/}"
wanted=run/kubelab/defaults
# A copy of the default files as they were last installed, used to detect edits. It is kept on the node's
# volume, as are some of the files themselves.
installed=var/lib/kubelab/defaults
# This marker file is missing after the container has been recreated. Without it, missing default files are
# reinstalled instead of being treated as deleted by the user.
mark=etc/kubelab-installed
# This file lists the units that were not running when the node was saved.
stopped=run/kubelab/stopped-units
units=(containerd kubelet kubelab-node ssh cron)
saved=(
  etc/{kubernetes,containerd,cni/net.d,crictl.yaml,default/kubelet,systemd/system,ssh,crontab,cron.d} var/spool/cron/crontabs
  usr/bin/kubelet usr/lib/systemd/system/{kubelet.service,kubelet.service.d,containerd.service} opt/cni/bin/kubelab-bridge
  var/lib/kubelet/{config.yaml,kubeadm-flags.env,pki} "$installed" "$stopped"
)

# SYSTEMD-2: a file that the user has edited or deleted is left alone.
install_defaults() {
  (cd $wanted && find . -type f) | while read -r file; do
    if [ -e "$file" ] || [ -L "$file" ]; then
      ! cmp -s "$wanted/$file" "$installed/$file" || continue
      # A power failure may have left the file empty.
      if [ -s "$file" ] && ! cmp -s "$file" "$installed/$file"; then
        cmp -s "$file" "$wanted/$file" || echo "${file#.} was edited, so it is kept; the lab's version is /$wanted${file#.}" >&2
        continue
      fi
    elif [ -e "$installed/$file" ] && [ -e $mark ]; then
      continue
    fi
    mkdir -p "${file%/*}"
    # The owner is not copied, because chown fails in a folder that a virtual machine shares with the host
    # through sshfs.
    cp --preserve=mode,timestamps "$wanted/$file" "$file"
    # The file must be on disk before its copy in $installed, or its loss would count as an edit.
    [ ! -f "$file" ] || sync "$file"
  done
  mkdir -p $installed
  cp -a $wanted/. $installed
  : >$mark
}

# Waits until the node has booted, and records which units are stopped. A unit that is crash-looping counts as
# running.
record_units() {
  for _ in {1..600}; do
    case $(systemctl is-system-running 2>/dev/null) in running | degraded) break ;; *) sleep 0.2 ;; esac
  done
  for unit in "${units[@]}"; do
    case $(systemctl is-active "$unit") in inactive | failed) echo "$unit" ;; esac
  done >$stopped
}

# Lists the saved paths below the working directory. Paths that do not exist are not an error.
# Other errors are, because restoring an incomplete archive would delete the files that it lacks.
find_saved() {
  local errors
  { errors=$(find "${saved[@]}" "$@" 2>&1 >&3) && return; } 3>&1
  ! grep -vE ': (No such file or directory|Not a directory)$' <<<"$errors" >&2
}

# Prints each path with its type, mode, owner and link target, and each file with its checksum.
describe() {
  { find_saved -printf '%p\t%y %m %U %l\n' && find_saved -type f -exec sha256sum {} + | sed -E 's/^(\S+)  (.*)/\2\t\1/'; } | sort
}

# Restores one path from the extracted archive in $old, or deletes the path if the archive does not contain
# it.
restore_path() {
  if [ -d "$old/$1" ] && [ ! -L "$old/$1" ]; then
    [ -d "$1" ] && [ ! -L "$1" ] || { rm -f "$1" && mkdir -p "$1"; }
    chown --reference="$old/$1" "$1"
    chmod --reference="$old/$1" "$1"
  else
    rm -rf --one-file-system "$1"
    [ ! -e "$old/$1" ] && [ ! -L "$old/$1" ] || { mkdir -p "${1%/*}" && cp -d --preserve=mode,ownership "$old/$1" "$1"; }
  fi
}

restore() {
  old=$(mktemp -d run/kubelab/restore.XXXXXX)
  trap 'rm -rf --one-file-system "$old"' EXIT
  base64 -d | tar --numeric-owner -C "$old" -xzpf -
  record_units
  present=$(describe)
  archived=$(cd "$old" && describe)
  changed=$(comm -3 <(printf %s "$present") <(printf %s "$archived") | sed 's/^\t//' | cut -f1 | uniq | while read -r path; do
    for mount; do [[ /$path/ != "${mount%/}"/* && $mount != /$path/* ]] || continue 2; done
    echo "$path"
  done)
  [ -n "$changed" ] || return 0
  # Stop the kubelet, so that it does not see a partial restore. Restarting it also resets the back-off of
  # crash-looping static pods.
  systemctl stop kubelet 2>/dev/null || true
  while read -r path; do restore_path "$path"; done <<<"$changed"
  # Reinstall the defaults, because the lab's certificates or settings may be newer than the save.
  install_defaults
  # Restart the control plane if its files have changed. It reads them only at startup, and its caches are
  # stale if etcd gets a different data folder.
  ! grep -qP '^etc/kubernetes/(pki/|manifests/(etcd|kube-)|(scheduler|controller-manager)\.conf$)' <<<"$changed" ||
    pkill -KILL -f '^[^ ]*/etc/kubelab-members/' || true
  systemctl daemon-reload
  systemctl reset-failed
  for unit in "${units[@]}"; do
    if grep -qx "$unit" $stopped; then verb=stop; elif [[ $changed = *$unit* ]]; then verb=restart; else verb=start; fi
    # Failures are ignored, because the node may have been saved in a broken state.
    systemctl $verb "$unit" || true
  done
  echo "$changed"
}

case $1 in
  install) install_defaults ;;
  save)
    record_units
    find_saved ! -type s -print0 | sort -z |
      tar --format=gnu --numeric-owner --mtime=@0 --no-recursion --null -T - -cf - | gzip -n | base64 -w0
    ;;
  restore) restore "${@:2}" ;;
  *) exit 2 ;;
esac
