#!/bin/sh
# Unpacks etcd 3.5 into .cache/etcd/usr/bin, for the tests that compare etcd-lite with it. Debian 14's release
# has the authorization fixes that some tests need. Debian 13's is used if that one cannot be installed or
# run.
set -e
cd "$(dirname "$0")/.."
folder=$PWD/.cache/etcd
[ ! -x "$folder/usr/bin/etcd" ] || exit 0
command -v apt-get >/dev/null 2>&1 || {
  echo "Cannot install etcd: apt-get was not found" >&2
  exit 1
}
echo "Installing etcd 3.5 into $folder"
DEBIAN_SUITE=forky scripts/unpack-debian-13.sh "$folder" etcd-server etcd-client &&
  "$folder/usr/bin/etcd" --version | grep -q '^etcd Version: 3\.5\.' && exit 0
rm -rf "$folder"
scripts/unpack-debian-13.sh "$folder" etcd-server etcd-client
