#!/bin/sh
# Sourced by own-files.sh in a user namespace. Inherited mounts are locked there, and a folder that contains a locked mount cannot be the
# lower layer of an overlay. This script recreates such folders in "base", and sets $file_systems to the entries of those folders. Each
# entry then gets its own overlay.

can_be_layer() { mount --bind "$1" lower 2>/dev/null && umount lower; }

split_folder() {
  for entry in "$1"/* "$1"/.[!.]*; do
    if [ -L "$entry" ]; then cp -P "$entry" "base$entry"; continue; fi
    if [ -d "$entry" ]; then must mkdir "base$entry"; chmod --reference="$entry" "base$entry"
    elif [ -f "$entry" ]; then must touch "base$entry"
    else continue
    fi
    case $entry in
      /proc | /sys | /dev | /run | /etc | /var/lib/docker | /var/lib/containerd | /var/lib/containers | /var/lib/kubelet) continue ;;
    esac
    # /var is always split, because a node writes to /var/lib. If the owner of /var/lib is not mapped into the namespace, the node can write
    # there only if /var/lib is the root of its own overlay.
    if [ -d "$entry" ] && { [ "$entry" = /var ] || ! can_be_layer "$entry"; }; then
      split_folder "$entry"
    else
      file_systems="$file_systems
part $(printf %s "$entry" | sed 's/\\/\\0134/g')"
    fi
  done
}

must mkdir -m 755 base base-etc
file_systems=
split_folder ''
# Files that cannot be read here are left out.
cp -R --preserve=mode /etc/. base-etc 2>/dev/null || true
