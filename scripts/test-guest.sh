#!/bin/sh
# Runs the tests in a virtual machine (docs/internals/testing.md), after installing what they need. Arguments
# name the parts to run.
set -e
cd "$(dirname "$0")/.."
if [ "$(uname -sm)" != "Linux x86_64" ] || [ "$(id -u)" != 0 ]; then
  echo "Building the guest's disk requires root on x86-64 Linux with Debian's tools." >&2
  exit 1
fi
./kubelab help >/dev/null   # installs the dependencies and finds the right Node
PATH="$PWD/node_modules/.bin:$PATH:/usr/sbin:/sbin"

need=
for tool in mmdebstrap:mmdebstrap mke2fs:e2fsprogs ssh:openssh-client dockerd:docker.io kubectl:kubernetes-client; do
  command -v "${tool%%:*}" >/dev/null 2>&1 || need="$need ${tool#*:}"
done
packages='busybox-static debian-archive-keyring'
case " $* " in *' arm64 '*) packages="$packages qemu-user-static" ;; esac
for package in $packages; do
  dpkg -s "$package" >/dev/null 2>&1 || need="$need $package"
done
if [ -n "$need" ]; then
  echo "Installing for the tests:$need"
  export DEBIAN_FRONTEND=noninteractive RUNLEVEL=1
  apt-get -qq update
  # shellcheck disable=SC2086 # a list of words
  apt-get -qq install -y --no-install-recommends $need >/dev/null
fi

KUBELAB_GUEST_PARTS="$*" exec node scripts/run-tests.ts guest
