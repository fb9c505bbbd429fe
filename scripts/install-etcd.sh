#!/bin/sh
# Unpacks etcd 3.5 from Debian 13 into .cache/etcd/usr/bin, for the tests that compare etcd-lite with it.
set -e
cd "$(dirname "$0")/.."
folder=$PWD/.cache/etcd
[ ! -x "$folder/usr/bin/etcd" ] || exit 0
command -v apt-get >/dev/null 2>&1 || {
  echo "Cannot install etcd: apt-get was not found" >&2
  exit 1
}
echo "Installing etcd 3.5 into $folder"
scripts/unpack-debian-13.sh "$folder" etcd-server etcd-client
