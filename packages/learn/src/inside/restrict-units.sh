#!/bin/sh
# Applies the restrictions of enter.sh to a node's systemd services, because a lesson can also run commands
# through its own units, cron and SSH.
set -e
units=/usr/local/lib/systemd/system
[ ! -e $units/restricted ] || exit 0

# These services need the node's full privileges. For each, an empty drop-in file overrides the file of the
# same name in service.d.
for unit in containerd kubelet kubelab-node systemd-journald; do
  mkdir -p $units/$unit.service.d
  : >$units/$unit.service.d/50-lesson.conf
done
mkdir -p $units/service.d
cat >$units/service.d/50-lesson.conf <<'END'
[Service]
CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID CAP_KILL CAP_SETGID CAP_SETUID
CapabilityBoundingSet=CAP_NET_BIND_SERVICE CAP_NET_RAW CAP_NET_ADMIN CAP_AUDIT_WRITE CAP_SYS_CHROOT
PrivateDevices=yes
ProtectKernelTunables=yes
END
# This lets renew.sh kill the processes that a lesson has started through these services.
for unit in ssh cron; do
  mkdir -p $units/$unit.service.d
  printf '[Service]\nKillMode=control-group\n' >$units/$unit.service.d/60-lesson.conf
done

systemctl daemon-reload
: >$units/restricted
