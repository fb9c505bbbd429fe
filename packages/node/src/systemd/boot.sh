#!/bin/bash
# The first process of a node with systemd. It prepares the node, and then becomes systemd. Usage: boot.sh
# COMMAND OF THE NODE...
# SYSTEMD-1: systemd never changes the host. The node shares the host's kernel, so each step below is
# required, and a failure stops the boot.
set -e
# Until systemd runs, this process has to handle the engine's stop signal.
trap 'exit 0' RTMIN+3
# The container's log is its terminal, which would add a carriage return to each line.
stty -opost <&1 2>/dev/null || true

# Write the script that the kubelab-node unit runs. It runs this script's arguments as a command, with the
# container's environment.
mkdir -p /run/kubelab
{ echo '#!/bin/bash'; export -p; printf '%q ' exec "$@"; } >/run/kubelab/kubelab-node
chmod 700 /run/kubelab/kubelab-node
"$@" --prepare-only

# Make the kernel settings read-only, because systemd would otherwise raise the host's fs.file-max and
# fs.nr_open. Only the node's network settings stay writable.
mountpoint -q /proc/sys || mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
mount -o remount,bind,ro /sys

# Mask the units that Debian starts by default, except for the journal. The other patterns match units that
# start on demand or that packages may add later. Those units manage devices, kernel modules, sysctls, the
# clock and consoles, or clean up folders that may be mounted from the host.
mkdir -p /run/systemd/system /run/systemd/system-generators
cd /usr/lib/systemd/system
for path in *.wants/* modprobe@.service *getty*.service *.mount *.automount systemd-{binfmt,modules-load,sysctl,timesyncd,udevd,udev-trigger}.service \
  systemd-{networkd,pstore,random-seed,remount-fs,tmpfiles-clean}.service systemd-{journald-audit,udevd-control,udevd-kernel}.socket fstrim.service; do
  case ${path##*/} in
    *.target | systemd-journald.service | systemd-journald.socket | systemd-journald-dev-log.socket | systemd-journal-flush.service) ;;
    *) ln -sf /dev/null "/run/systemd/system/${path##*/}" ;;
  esac
done
# Mask the generators too, because they would add units for the host's disks, consoles and kernel command
# line.
for path in /usr/lib/systemd/system-generators/*; do ln -sf /dev/null "/run/systemd/system-generators/${path##*/}"; done
cd /

# Give the node its own boot ID, so that "journalctl -b" starts at the last boot of the node rather than of
# the host.
cat /proc/sys/kernel/random/uuid >/run/kubelab/boot_id
mount --bind /run/kubelab/boot_id /proc/sys/kernel/random/boot_id

# Copies the journal to the container's log, which "kubelab logs" and the dashboard show.
(
  # systemd gives up the terminal when it starts, which sends SIGHUP, and resets its settings.
  trap '' HUP
  until [ -e /run/systemd/journal/flushed ]; do sleep 0.2; done
  stty -opost <&1 2>/dev/null || true
  TERM=dumb exec journalctl --boot --follow --no-tail --all --output=cat --unit=kubelet --unit=containerd --unit=kubelab-node
) &

# Drop these capabilities, which a privileged container would have. The variable "container" tells systemd to
# skip the setup that only a real machine needs.
without=-sys_time,-sys_module,-sys_boot
# SYSTEMD_PROC_CMDLINE stops systemd from also mounting the v2 hierarchy on a cgroup v1 host. The container
# may have no cgroup of its own in that hierarchy. On the console, systemd reports only errors, without
# colors.
exec setpriv --bounding-set=$without --inh-caps=$without \
  env -i container=docker TERM=dumb SYSTEMD_PROC_CMDLINE=systemd.legacy_systemd_cgroup_controller=1 /usr/lib/systemd/systemd --show-status=error
