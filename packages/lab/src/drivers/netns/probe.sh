#!/bin/sh
# Runs in a temporary node, and tests the features that a node needs. It prints "lacks FEATURE REASON" for
# each optional feature that does not work, and fails if the node could not run pods.
# Usage: probe.sh DATA NFT_RULES
cd "$1" || exit
PATH=$PATH:/usr/sbin:/sbin

# Runs a command. If it fails, sets $said to the first line of its output.
works() { said=$("$@" 2>&1) || { said=$(printf '%s\n' "$said" | head -n 1); false; }; }
need() { what=$1; shift; works "$@" || { echo "error: $what: $said" >&2; exit 1; }; }

need 'cannot create a bridge' ip link add probe0 type bridge
need 'cannot create a veth pair' ip link add probe1 type veth peer name probe2
need 'cannot enable IP forwarding' sh -c 'echo 1 > /proc/sys/net/ipv4/ip_forward'
need 'cannot write to /var/lib' mkdir -p /var/lib/kubelet

has_nat() { "$1" -t nat -A POSTROUTING -m conntrack --ctstate DNAT -m addrtype --src-type LOCAL -j MASQUERADE; }
if ! command -v nft >/dev/null; then problem='nft is not installed'
elif ! works nft "$2"; then problem="nftables does not work: ${said##*: }"
else problem=
fi
if [ -n "$problem" ]; then
  echo "lacks nftables $problem"
  works has_nat iptables-legacy || works has_nat iptables || echo "lacks iptables iptables does not work either: ${said##*: }"
fi

[ -f /proc/sys/net/bridge/bridge-nf-call-iptables ] || echo 'lacks br_netfilter br_netfilter is not loaded'

mkdir layer upper work merged
works mount -t overlay -o lowerdir=layer,upperdir=upper,workdir=work overlay merged && works mkdir merged/written ||
  echo "lacks overlay kubelab's folder is on a file system of type $(stat -f -c %T .), which does not support overlay mounts"

# Check that runc can start a container. The check is slow, so it runs only on restricted machines, where
# cgroups are not writable or the node is in a user namespace.
[ -w /sys/fs/cgroup/cgroup.procs ] || [ -w /sys/fs/cgroup/devices ] || [ ! -f /sys/fs/cgroup/cgroup.procs ] || rootless=true
[ ! -e /proc/self/uid_map ] || grep -q 4294967295 /proc/self/uid_map || rootless=true
[ -n "${rootless:-}" ] || exit 0
mkdir rootfs
need 'cannot mount the root of a container' mount --rbind / rootfs
runc spec
sed -i 's/"terminal": true/"terminal": false/; s/"sh"$/"true"/; s/\("[ug]id":\) 0/\1 65534/' config.json
need 'runc cannot start a container' runc --rootless=true --root /run/runc run "probe-$$"
