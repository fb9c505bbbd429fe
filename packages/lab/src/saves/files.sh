#!/bin/sh
# Lists, compares and replaces the files of volumes. It runs on a node or on the host, and needs the GNU
# versions of cp, find, rm and tar. For all other programs, BusyBox's versions are enough.
# Usage: files.sh FUNCTION ARGUMENT..., with tar's options for extended attributes in $XATTRS.
#
# A FILTER is the start of a find expression that skips some paths, and ends with "-o".
# shellcheck disable=SC2086 # $XATTRS is a list of words

fail() { printf '%s\n' "$*" >&2; exit 2; }

# Usage: exists PATH. Fails the script for any error other than a missing file.
exists() {
  [ ! -e "$1" ] && [ ! -L "$1" ] || return 0
  problem=$(ls -d "$1" 2>&1 >/dev/null) && return
  case $problem in *'No such file or directory' | *'Not a directory') return 1 ;; esac
  fail "$problem"
}

# A fixed time zone makes tar's listings faster.
exact_tar() (set -f && TZ=UTC0 exec tar $XATTRS "$@")

# Usage: digest DETAIL ENTRY [FILTER]. Prints a line that core/digests.ts describes. See Detail in
# file-script.ts.
digest() {
  detail=$1 && shift
  [ "$detail" != none ] || { echo; return; }
  [ "$detail" != copy ] || { require_short_paths "$@"; digest_attributes "$@"; echo; return; }

  # One pass over the files feeds both sums.
  [ -d /proc/self/fd ] || fail 'cannot compare files, because /proc is not mounted'
  sums=$({
    inodes=$({
      find "$@" -type s -o -fprintf /proc/self/fd/3 '%i %C@\n' -type d -printf '%p %m %U %G\0' \
        -o -printf '%p %y %m %U %G %s %T@ %l\0' | sort -z | sha256sum >&4
    } 3>&1 | sha256sum)
    printf '_%.64s' "$inodes"
  } 4>&1)
  printf '%.64s_%s_' "$sums" "${sums##*_}"
  [ "$detail" = files ] || digest_attributes "$@"
  echo
}

# Only tar can read attributes on every node. It reads no content when it writes to /dev/null, so the first
# pass is quick. It finds the files that tar marks with "*", and the second pass reads only those.
digest_attributes() {
  names=$(find "$@" -type s -o -print0 |
    exact_tar --hard-dereference --null --no-recursion -T - --numeric-owner --quoting-style=c -cvvf /dev/null |
    sed -En '/^.{10}\*/ { s/^[^"]*"(([^"\\]|\\.)*)".*/\1/; s/\\"/"/g; p; }')
  [ -n "$names" ] || return 0

  sum=$(printf '%s\n' "$names" | sort |
    exact_tar --hard-dereference --no-recursion -T - --numeric-owner --sparse-version=0.0 --mtime=@0 \
      --format=posix --pax-option=exthdr.name=x,delete=atime,delete=ctime -cf - | sha256sum)
  printf %.64s "$sum"
}

# tar can read a path of any length, but cannot create one that exceeds Linux's limit of 4,096 bytes.
require_short_paths() {
  bytes40='????????????????????????????????????????'
  bytes200=$bytes40$bytes40$bytes40$bytes40$bytes40
  bytes1000=$bytes200$bytes200$bytes200$bytes200$bytes200
  long=$(find "$@" -path "$bytes1000$bytes1000$bytes1000$bytes1000?*" -printf '%.120p' -quit)
  [ -z "$long" ] || fail "cannot copy \"$(printf %s "$long" | tr '\n' '?')...\": the path exceeds 4,000 bytes"
}

# --- A node's records ---

# Usage: survey VOLUMES MANIFESTS RECORDS USERS. Prints four lists, separated by null bytes: the entries of
# the first two folders, and the contents of the kubelet's files.
survey() {
  ! exists "$1/" || ls -A "$1/" || exit 2
  [ -n "$2" ] || return 0
  printf '\0'
  ! exists "$2/" || ls -A "$2/" || exit 2
  printf '\0'
  ! exists "${1%/*}/$3/" || find "${1%/*}/$3/" -name '*.json' -exec cat {} + || exit 2
  printf '\0'
  grep -hs '}$' "${1%/*}"/pods/*/"$4"/*
  return 0
}

# Usage: add_record FILE TEXT. Writes a record durably, unless the kubelet has written one.
add_record() {
  [ ! -e "$1" ] || return 0
  mkdir -p "${1%/*}" && printf '%s\n' "$2" >"$1.new" && sync "$1.new" && mv "$1.new" "$1" && sync -f "$1"
}

# Usage: real_paths PATH... Prints the paths without symbolic links, except those with a missing parent.
real_paths() {
  for path; do ! readlink -fn "$path" || printf '\0'; done
}

# Usage: image_files TREE PATH. Prints the files of the node's image at or below the path, relative to it.
image_files() {
  [ -d "$1" ] || fail 'the node was started by an earlier version of kubelab: run "kubelab start" first'
  ! exists "$1$2" || find "$1$2" ! -type d -printf '%P\0'
}

# --- Volumes of the built-in storage classes ---

# Usage: digest_volumes FOLDER DETAIL [STAGING]. Prints the name and digest of each volume. It first recovers
# any volume that an interrupted reset left in a staging folder.
#
# A reset passes its own staging folder, and all others are removed. A save passes none and removes none,
# because it may be part of a reset that has already staged its files.
digest_volumes() {
  exists "$1/" || return 0
  cd "$1" || exit 2
  for staging in .reset-*; do
    [ -d "$staging" ] && [ "$staging" != "$3" ] || continue
    for old in "$staging"/old/pvc-*; do
      [ ! -d "$old" ] || [ -e "${old##*/}" ] || mv "$old" . || exit 2
    done
    [ -z "$3" ] || rm -rf --one-file-system "$staging"
  done

  for volume in pvc-*; do
    [ -d "$volume" ] || continue
    printf '%s ' "$volume"
    digest "$2" "$volume"
  done
}

# Usage: swap_volumes FOLDER STAGING WORD... Replaces each +VOLUME with its staged copy, and removes each
# -VOLUME. It first detaches a block volume's loop device, which would keep the old file open.
#
# "mv --exchange" needs coreutils 9.5. Without it, there are two renames, and digest_volumes recovers the
# volume if the script is killed between them.
swap_volumes() {
  trap '' INT TERM HUP
  cd "$1" && staging=$2 && shift 2 && mkdir -p "$staging/old" || exit 2
  for word; do
    volume=${word#?}
    [ "$word" = "-$volume" ] || ls -d "$staging/$volume" >/dev/null || exit 2
    [ -f "$volume/disk.img" ] && losetup -n -O NAME -j "$volume/disk.img" 2>/dev/null | xargs -r losetup -d
    if [ "$word" = "-$volume" ]; then
      [ ! -e "$volume" ] || mv -T "$volume" "$staging/$volume" || exit 2
    elif ! mv --exchange -T "$staging/$volume" "$volume" 2>/dev/null; then
      [ ! -e "$volume" ] || mv -T "$volume" "$staging/old/$volume" || exit 2
      mv -T "$staging/$volume" "$volume" || exit 2
    fi
  done

  sync -f . || exit 2
  rm -rf --one-file-system "$staging"
  return 0
}

# --- Other folders and files ---
# ROOT stands for a part of the node's file system, and REST is the rest of the path.

# Usage: resolve ROOT REST. Sets $path, and sets $obstacle if a symbolic link or a file is on the way. On the
# host, such a link would lead out of the node.
resolve() {
  path=$1 rest=$2 obstacle=
  while [ -n "$rest" ]; do
    [ -n "$obstacle" ] || [ ! -e "$path" ] || [ -d "$path" ] || obstacle=blocked
    rest=${rest#/}
    step=${rest%%/*}
    rest=${rest#"$step"} path=$path/$step
    [ ! -L "$path" ] || obstacle=linked
  done
}

# Usage: describe ROOT REST DETAIL FILTER. Prints the path's type, its digest, and what it contains.
describe() {
  resolve "$1" "$2"
  detail=$3 && shift 3
  if [ -n "$obstacle" ]; then echo "$obstacle"
  elif [ -d "$path" ]; then
    cd "$path" || exit 2
    echo folder
    digest "$detail" . "$@"
    find . -mindepth 1 "$@" ! -type d ! -type s -printf file -quit
    find . -mindepth 1 "$@" -type d -empty -printf folder -quit
  elif [ -f "$path" ]; then
    cd "${path%/*}/" || exit 2
    echo file
    digest "$detail" "./${path##*/}"
    [ ! -s "$path" ] || echo file
  elif exists "$path"; then echo special
  fi
}

# Usage: entries ROOT REST. Prints the names in a folder, or "." for a file that is not empty.
entries() {
  if [ -d "$1$2" ]; then find "$1$2" -mindepth 1 -maxdepth 1 -printf '%f\0'
  elif [ -s "$1$2" ]; then printf .
  fi
}

# Usage: clear_path ROOT REST TYPE IS_MOUNTED FILTER TEST. Empties a file or a folder. TYPE is what the path
# must be afterwards, or "any". TEST matches the folders above the skipped paths. All other folders are
# deleted as a whole, which works at any depth.
clear_path() {
  resolve "$1" "$2"
  type=$3 is_mounted=$4 && shift 4
  [ -z "$obstacle" ] || fail "$path is behind a symbolic link or a file"

  if [ -d "$path" ]; then
    cd "$path" || exit 2
    find . -mindepth 1 "$@" -o -prune -exec rm -rf --one-file-system {} + &&
      find . -mindepth 1 "$@" -print0 | sort -rz | xargs -0r rmdir --ignore-fail-on-non-empty || exit 2
    [ "$type" != file ] || rmdir "$path" || exit 2
  elif [ -f "$path" ] && [ "$type" != folder ]; then : >"$path" || exit 2
  else rm -f "$path" || exit 2
  fi

  [ -e "$path" ] || return 0
  if [ "$type" = any ]; then sync -f "$path"; else clear_attributes; fi
}

# tar adds attributes to an existing path, but removes none. Without setfattr, the path has to be recreated.
clear_attributes() {
  exact_tar --no-unquote --no-recursion -Pcvvvf /dev/null "$path" | sed -n 's/^  x: [0-9]* //p' |
    while IFS= read -r name; do
      setfattr -x "$name" "$path" 2>/dev/null || [ "$is_mounted" = true ] || rm -df "$path" 2>/dev/null
    done
  return 0
}

# Usage: unpack_file ROOT REST. Reads an archive of one file. When tar itself overwrites a file, it loses the
# setuid bit, and recreates a file that has attributes.
unpack_file() {
  path=$1$2
  mkdir -p "${path%/*}/" && cd "${path%/*}/" && staging=$(mktemp -d .kubelab-XXXXXX) || exit 2
  trap 'rm -rf --one-file-system "$staging"' EXIT
  exact_tar --numeric-owner --no-unquote -C "$staging" -xpf - "./${path##*/}" || exit 2

  # cp does not remove a setuid bit.
  [ ! -e "$path" ] || chmod 600 "$path" || exit 2
  cp -T --preserve=all "$staging/${path##*/}" "$path" && sync -f "$path"
}

"$@"
