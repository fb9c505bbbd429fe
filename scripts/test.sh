#!/bin/sh
# test.sh [LANE] [WORD...]
# Installs the tools that a lane (a group of tests, see run-tests.ts) needs, and runs its tests. Without a
# lane, it does what `npm test` does.
set -e
cd "$(dirname "$0")/.."
./kubelab help >/dev/null   # installs the dependencies and finds the right Node
PATH="$PWD/node_modules/.bin:$PATH"
# Debian's npm only finds its modules automatically when it runs on Debian's Node.js.
npm --version >/dev/null 2>&1 || export NODE_PATH=/usr/share/nodejs
# The tests also run on machines without cgroups. Those that depend on limits check for themselves.
export KUBELAB_NO_LIMITS=1
export NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$PWD/node_modules/.cache/kubelab}"

lane=${1:-}

# Concurrent test runs take turns installing. apt must not inherit file descriptor 9, because a daemon that
# apt starts would keep the lock.
exec 9<scripts/test.sh
! command -v flock >/dev/null 2>&1 || flock 9

# The comparison with Kubernetes needs only the upstream Kubernetes and etcd binaries.
if [ "$lane" = beside ]; then
  [ -n "${KUBELAB_TEST_UPSTREAM:-}" ] || ./scripts/install-upstream.sh ||
    echo "Could not install Kubernetes and etcd: the comparison is skipped"
  exec node scripts/run-tests.ts "$@" 9<&-
fi

# Each program is listed as COMMAND:PACKAGE. Without root or apt, missing programs are not installed, and the
# tests that need them are skipped.
programs='dockerd:docker.io nft:nftables iptables:iptables ip:iproute2 busybox:busybox-static jq:jq setfattr:attr curl:curl shellcheck:shellcheck chromium:chromium'
packages=libfaketime
# A unit test runs the pause program of the other architecture, and CI does not allow it to be skipped.
[ "${CI:-}" != true ] || programs="$programs qemu-aarch64-static:qemu-user-static"
# The same holds for a unit test of the reference CNI plugins.
[ "${CI:-}" != true ] || packages="$packages containernetworking-plugins"
if [ "$lane" = e2e ] || [ "$lane" = long ]; then
  programs="$programs docker-compose:docker-compose mmdebstrap:mmdebstrap conntrack:conntrack"
  packages="$packages python3-kubernetes ruby-kubeclient"
fi
[ "$lane" != long ] || packages="$packages ansible bindfs containernetworking-plugins docker-registry prometheus qemu-user-static sqlite3 e2fsprogs zsh fish"

need=
for program in $programs; do
  PATH="$PATH:/usr/sbin:/sbin" command -v "${program%%:*}" >/dev/null 2>&1 || need="$need ${program#*:}"
done
for package in $packages; do
  dpkg -s "$package" >/dev/null 2>&1 || need="$need $package"
done
if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null 2>&1; then
  if [ -n "$need" ]; then
    echo "Installing for the tests:$need"
    # Since Debian 13, Docker's client is a separate package.
    command -v docker >/dev/null 2>&1 || ! apt-cache show docker-cli >/dev/null 2>&1 || need="$need docker-cli"
    export DEBIAN_FRONTEND=noninteractive RUNLEVEL=1
    # shellcheck disable=SC2086 # a list of words
    apt-get -qq update && apt-get -qq install -y --no-install-recommends $need >/dev/null 9<&- || echo "Could not install all of:$need"
  fi
  # Debian 12's kubectl is too old.
  if ! command -v kubectl >/dev/null 2>&1; then
    [ -x .cache/kubectl/usr/bin/kubectl ] || ./scripts/unpack-debian-13.sh .cache/kubectl kubectl ||
      echo "Could not install kubectl: the tests that need it are skipped"
    PATH="$PATH:$PWD/.cache/kubectl/usr/bin"
  fi
fi

if [ "$lane" = e2e ] || [ "$lane" = long ]; then
  ./scripts/install-etcd.sh || echo "Could not install etcd 3.5: the tests use the etcd on PATH, or are skipped"
  PATH="$PWD/.cache/etcd/usr/bin:$PATH"
  ./scripts/install-docker-plugins.sh || echo "Could not install BuildKit and Compose 2: the tests that need them are skipped"
fi
if [ "$lane" = long ]; then
  ./scripts/install-helm.sh || echo "Could not install Helm: the tests of charts are skipped"
  [ -n "${KUBELAB_TEST_HELM:-}" ] || KUBELAB_TEST_HELM=$(PATH="$PWD/.cache/helm/bin:$PATH" command -v helm) || true
  export KUBELAB_TEST_HELM
  ./scripts/install-containerd.sh || echo "Could not install containerd 2: the tests that need it are skipped"
  ./scripts/install-coredns.sh || echo "Could not install CoreDNS: the comparison with it is skipped"
  [ -x .cache/newer-docker/usr/sbin/dockerd ] ||
    DEBIAN_SUITE=forky ./scripts/unpack-debian-13.sh .cache/newer-docker docker.io docker-cli containerd ||
    echo "Could not install a current Docker: the tests that need it are skipped"
  [ -n "${KUBELAB_TEST_UPSTREAM:-}" ] || ./scripts/install-upstream.sh ||
    echo "Could not install Kubernetes and etcd: the tests of --upstream and the comparison of writes are skipped"
fi

exec node scripts/run-tests.ts "$@" 9<&-
