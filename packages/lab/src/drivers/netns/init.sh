#!/bin/sh
# The first process of a node with the netns driver. It sets up the node's environment, and then execs the
# node's init process.
# Usage: init.sh NAME CGROUP DATA HIDDEN COMMAND...
name=$1; cgroup=$2; data=$3; hidden=$4; shift 4

# With a stricter umask, non-root containers could not even open their root folder.
umask 022
hostname "$name"
mount --make-rprivate /

# Use the host's name servers. systemd-resolved's stub address only works on the host, so use its upstream
# servers instead.
names=/etc/resolv.conf
if grep -q '^nameserver *127\.' "$names" && [ -f /run/systemd/resolve/resolv.conf ]; then
  names=/run/systemd/resolve/resolv.conf
fi
servers=$(cat "$names" 2>/dev/null)
# The supervisor's name server forwards to whichever servers the host currently uses, so it replaces them.
if [ -n "${KUBELAB_NAME_SERVER:-}" ]; then
  servers=$(echo "nameserver $KUBELAB_NAME_SERVER"; echo "$servers" | grep -E '^(search|domain|options)[[:space:]]')
fi
gateway=$(ip -4 route show default | awk '$2 == "via" { print $3; exit }')
host_entry=${gateway:+$gateway	$KUBELAB_HOST_NAMES
}
unset KUBELAB_NAME_SERVER KUBELAB_HOST_NAMES

. "$(dirname "$0")/own-files.sh"

# Unset TMPDIR in a user namespace, where an overlay cannot write below folders whose owner is not mapped.
[ -d "${TMPDIR:-}" ] && [ -z "$in_user_namespace" ] || unset TMPDIR

. "$scripts/cgroup.sh"

set -- sh "$(dirname "$0")/../../../../node/src/reap.sh" "$@"
[ -z "${KUBELAB_OWN_CGROUPS:-}" ] || set -- env -u KUBELAB_OWN_CGROUPS unshare --cgroup sh "$scripts/own-cgroups.sh" "$cgroup" "$@"
exec "$@"
