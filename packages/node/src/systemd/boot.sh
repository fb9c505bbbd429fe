#!/bin/bash
# The first process of a node with systemd. It prepares the node, and then becomes systemd. Usage: boot.sh COMMAND OF THE NODE...
# SYSTEMD-1: systemd never changes the host. The node shares the host's kernel, so each step below is required, and a failure stops the boot.
set -e
# Until systemd runs, this process has to handle the engine's stop signal.
trap 'exit 0' RTMIN+3

# The unit kubelab-node runs the same command, with the container's environment.
mkdir -p /run/kubelab
{ echo '#!/bin/bash'; export -p; printf '%q ' exec "$@"; } >/run/kubelab/kubelab-node
chmod 700 /run/kubelab/kubelab-node
"$@" --prepare-only

# systemd itself raises fs.file-max and fs.nr_open if it can. Only the settings of the node's network stay writable.
mountpoint -q /proc/sys || mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
mount -o remount,bind,ro /sys

# Masks the units that Debian starts by default, except for the journal. The patterns cover units that are started on demand, or that
# packages may add later: devices, modules, sysctls, the clock, consoles, and the cleanup of folders that may be mounted from the host.
mkdir -p /run/systemd/system /run/systemd/system-generators
cd /usr/lib/systemd/system
for path in *.wants/* modprobe@.service *getty*.service *.mount *.automount systemd-{binfmt,modules-load,sysctl,timesyncd,udevd,udev-trigger}.service \
  systemd-{networkd,pstore,random-seed,remount-fs,tmpfiles-clean}.service systemd-{journald-audit,udevd-control,udevd-kernel}.socket fstrim.service; do
  case ${path##*/} in
    *.target | systemd-journald.service | systemd-journald.socket | systemd-journald-dev-log.socket | systemd-journal-flush.service) ;;
    *) ln -sf /dev/null "/run/systemd/system/${path##*/}" ;;
  esac
done
# Generators would add units for the host's disks, consoles and kernel command line.
for path in /usr/lib/systemd/system-generators/*; do ln -sf /dev/null "/run/systemd/system-generators/${path##*/}"; done
cd /

# With a boot ID of its own, "journalctl -b" starts at the node's last restart rather than at the host's.
cat /proc/sys/kernel/random/uuid >/run/kubelab/boot_id
mount --bind /run/kubelab/boot_id /proc/sys/kernel/random/boot_id

# Copies the journal to the container's log, which "kubelab logs" and the dashboard show.
(
  until [ -e /run/systemd/journal/flushed ]; do sleep 0.2; done
  exec journalctl --boot --follow --no-tail --all --output=cat --unit=kubelet --unit=containerd --unit=kubelab-node
) &

# Drop these capabilities, which a privileged container would have. The variable "container" tells systemd to skip the setup that only a
# real machine needs.
without=-sys_time,-sys_module,-sys_boot
# On cgroup v1, systemd would also mount the v2 hierarchy, in which the container may have no cgroup of its own.
exec setpriv --bounding-set=$without --inh-caps=$without \
  env -i container=docker SYSTEMD_PROC_CMDLINE=systemd.legacy_systemd_cgroup_controller=1 /usr/lib/systemd/systemd
