#!/bin/sh
# Sourced by own-files.sh for a node that has run before. The node's changes are stored separately for each
# overlay, and its overlays may have been at other paths then: until 0.7.0, it had one for each of the host's
# file systems. This script keeps all of those changes visible.
# shellcheck disable=SC2154 # the script that sources this one sets some variables

# Keeps the overlay of a path that the node no longer gets from the host, but without the host's files.
keep_layer() {
  [ -d "$1" ] && [ ! -L "$1" ] && ! is_allowed "$1" && [ -d "kept/$(changes_of "$1")" ] || return 0
  must mkdir -p "base$1"
  earlier_layers="$earlier_layers
own $1"
}

earlier_layers=
if [ -n "$in_user_namespace" ]; then
  for path in /* /.[!.]* /var/*; do
    case $path in /proc | /sys | /dev | /run | /etc | /var) ;; *) each_part "$path" keep_layer ;; esac
  done
else
  while read -r _ escaped; do keep_layer "$(printf '%b' "$escaped")"; done <<END
$file_systems
END
fi

# A path that gets its own overlay for the first time takes its changes from the overlay that contained it.
take_changes() {
  changes=kept/$(changes_of "$1") parent=$1
  [ -d "$1" ] && [ ! -d "$changes" ] || return 0

  while [ -n "$parent" ]; do
    parent=${parent%/*}
    outer=kept/$(changes_of "$parent")
    [ ! -d "$outer" ] || break
  done

  # The node may have replaced a folder on the way with a link, which must not be followed on the host.
  found=$PWD/$outer${1#"$parent"}
  [ ! -d "$found" ] || [ "$(readlink -f "$found")" != "$found" ] || must mv -T "$found" "$changes"
}
while read -r _ path; do [ -z "$path" ] || take_changes "$path"; done <<END
$layers
END

layers=$earlier_layers$layers
