#!/bin/sh
# Installs Debian packages into kubelab's image, unless the base image already has the programs
# (images/copied-base.ts).
set -e
command -v dockerd >/dev/null && exit 0
export DEBIAN_FRONTEND=noninteractive
apt-get update
# The node's container engine, the CA certificates for public registries, tools for volumes, network tools,
# and tools for interactive use.
apt-get install -y --no-install-recommends \
  docker.io docker-cli containerd xz-utils \
  ca-certificates \
  e2fsprogs attr \
  nftables iptables iproute2 conntrack ipvsadm procps containernetworking-plugins \
  kubectl busybox-static curl jq vim-tiny bsdutils bash-completion
# Nodes use only some of the CNI plugins (packages/node/src/cni-folders.ts).
find /usr/lib/cni -type f -regextype egrep ! -regex '.*/(bandwidth|bridge|host-local|loopback|portmap|ptp)' -delete
rm -rf /var/lib/apt/lists/*
