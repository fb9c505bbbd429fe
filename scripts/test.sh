#!/bin/sh
# The whole check, with all the set-up: dependencies, the tools that the tests drive, then format, lint, types, tidy, unit and end-to-end tests.
set -e
cd "$(dirname "$0")/.."
./kubelab help >/dev/null   # installs the dependencies and finds the right Node
PATH="$PWD/node_modules/.bin:$PATH"
# Debian's npm finds its modules by itself only under Debian's Node.
npm --version >/dev/null 2>&1 || export NODE_PATH=/usr/share/nodejs
export NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$PWD/node_modules/.cache/kubelab}"

# Two runs at once set up one after the other. apt gets no descriptor 9, as a daemon that it starts would keep the lock.
exec 9<scripts/test.sh
! command -v flock >/dev/null 2>&1 || flock 9

# The comparison with Kubernetes needs its programs and nothing else.
if [ "${1:-}" = beside ]; then
  ./scripts/install-upstream.sh || echo "Could not install Kubernetes and etcd: the comparison is skipped"
  exec node scripts/run-tests.ts "$@" 9<&-
fi

# Real things to test with. Without root or apt the tests that need them say so and count as skipped.
need=
for tool in dockerd:docker.io nft:nftables iptables:iptables ip:iproute2 etcd:etcd-server etcdctl:etcd-client busybox:busybox-static jq:jq curl:curl docker-compose:docker-compose chromium:chromium mmdebstrap:mmdebstrap; do
  PATH="$PATH:/usr/sbin:/sbin" command -v "${tool%%:*}" >/dev/null 2>&1 || need="$need ${tool#*:}"
done
# Client programs, and what only the thorough tests drive.
packages="ansible python3-kubernetes ruby-kubeclient"
[ "${1:-}" != long ] || packages="$packages prometheus qemu-user-static zsh fish"
for package in $packages; do
  dpkg -s "$package" >/dev/null 2>&1 || need="$need $package"
done
# The store's bench compiles its load client.
[ "${1:-}" != long ] || { [ -e /usr/include/nghttp2/nghttp2.h ] && command -v gcc >/dev/null 2>&1; } || need="$need gcc libc6-dev libnghttp2-dev libssl-dev"
if [ -n "$need" ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null 2>&1; then
  echo "Installing for the tests:$need"
  # From Debian 13 on, the engine's client is a package of its own.
  command -v docker >/dev/null 2>&1 || ! apt-cache show docker-cli >/dev/null 2>&1 || need="$need docker-cli"
  export DEBIAN_FRONTEND=noninteractive RUNLEVEL=1
  apt-get -qq update && apt-get -qq install -y --no-install-recommends $need >/dev/null 9<&- || echo "Could not install all of:$need"
fi

./scripts/install-docker-plugins.sh || echo "Could not install BuildKit and Compose 2: the tests that need them are skipped"
[ "${1:-}" != long ] || ./scripts/install-helm.sh || echo "Could not install Helm: the tests of charts are skipped"
[ "${1:-}" != long ] || ./scripts/install-upstream.sh || echo "Could not install Kubernetes and etcd: the tests of --upstream are skipped"

exec 9<&-
npm run --silent check
exec node scripts/run-tests.ts "$@"
