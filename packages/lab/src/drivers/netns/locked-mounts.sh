#!/bin/sh
# Sourced by own-files.sh. In a user namespace, inherited mounts are locked, and a folder that contains a
# locked mount cannot be the lower layer of an overlay. Each of its entries needs its own overlay instead.

can_be_layer() { [ -z "$in_user_namespace" ] || { mount --bind "$1" lower 2>/dev/null && umount lower; }; }

# Usage: each_part PATH FUNCTION. Calls the function for the path, or for its entries if it has to be split.
each_part() {
  if [ -L "$1" ] || [ ! -d "$1" ] || can_be_layer "$1"; then "$2" "$1"; return; fi
  for entry in "$1"/* "$1"/.[!.]*; do
    [ ! -L "$entry" ] && [ ! -d "$entry" ] && [ ! -f "$entry" ] || each_part "$entry" "$2"
  done
}
