#!/bin/sh
# Installs Debian's packages into the members' image, unless the base brings its programs (images/copied-base.ts).
set -e
command -v dockerd >/dev/null && exit 0
export DEBIAN_FRONTEND=noninteractive
apt-get update
# A node's engine, the authorities of public registries, the tools of its network, and tools for people.
apt-get install -y --no-install-recommends \
  docker.io docker-cli containerd xz-utils \
  ca-certificates \
  nftables iptables iproute2 conntrack ipvsadm procps \
  kubectl busybox-static curl jq vim-tiny bsdutils
rm -rf /var/lib/apt/lists/*
