#!/bin/sh
# Adds the packages that "kubelab up --init systemd" needs to kubelab's image. Units and settings are written
# later, when a node boots (packages/node/src/systemd), so that changing them does not require reinstalling
# the packages.
set -e
[ "$NODE_INIT" = systemd ] || exit 0
command -v apt-get >/dev/null || { echo '"--init systemd" needs a base image with apt: set NODE_BASE to one' >&2; exit 1; }
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install -y --no-install-recommends \
  systemd systemd-sysv openssh-server openssh-client cron sudo less nano bash-completion etcd-client python3 python3-yaml \
  net-tools iputils-ping bind9-dnsutils netcat-openbsd wget git vim lsof psmisc tree
# Extract only etcdutl. Debian ships it in the same package as the etcd server, which nodes do not need.
cd /tmp
apt-get download etcd-server
dpkg-deb --fsys-tarfile etcd-server_*.deb | tar -C / -xf - ./usr/bin/etcdutl
rm -rf etcd-server_*.deb /var/lib/apt/lists/*

# Remove files that must not be shared: each lab has its own SSH host key, and each node has its own machine
# ID and containerd configuration.
rm -f /etc/ssh/ssh_host_* /etc/machine-id /var/lib/dbus/machine-id /etc/containerd/config.toml
# Make pam_loginuid optional, because a container is not allowed to change its login user ID.
sed -i '/pam_loginuid/s/required/optional/' /etc/pam.d/cron /etc/pam.d/sshd

rm -rf /etc/systemd/system/*.wants
mkdir /etc/systemd/system/multi-user.target.wants
for unit in containerd cron kubelet ssh; do
  ln -s /usr/lib/systemd/system/$unit.service /etc/systemd/system/multi-user.target.wants/
done
