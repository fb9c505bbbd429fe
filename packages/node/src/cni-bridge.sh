#!/bin/sh
# The CNI plugin of a kubelab node. It connects pods to the node's bridge and gives them addresses from the
# pod CIDRs. It needs only `ip` and `nsenter`. Allocated addresses are recorded in /run, which disappears with
# the node and its pods. The script runs twice for every pod, and most of its cost comes from starting
# programs and subshells. It therefore uses shell builtins, its functions set variables instead of printing,
# and it runs `ip` once on each side of the pod's veth pair.
# shellcheck disable=SC2154 # "field" sets variables by name
config=
while read -r line || [ -n "$line" ]; do config=$config$line; done

# field NAME: sets the variable NAME to the value of that field in the CNI configuration, or to an empty
# string if the field is missing.
field() {
  value=
  case $config in *\"$1\"*)
    value=${config#*\""$1"\"*\"}
    value=${value%%\"*}
    ;;
  esac
  eval "$1=\$value"
}
field cniVersion
state=/run/kubelab-cni
bridge=cni0
# An interface name has at most 15 characters.
host_end=veth${CNI_CONTAINERID%"${CNI_CONTAINERID#???????????}"}

fail() {
  printf '{"cniVersion":"%s","code":100,"msg":"%s"}\n' "${cniVersion:-0.4.0}" "$1"
  exit 1
}
# address NAME NUMBER: sets the variable NAME to that IPv4 address.
address() { eval "$1=$(($2 >> 24 & 255)).$(($2 >> 16 & 255)).$(($2 >> 8 & 255)).$(($2 & 255))"; }

if [ "$CNI_COMMAND" = VERSION ]; then
  echo '{"cniVersion":"0.4.0","supportedVersions":["0.3.0","0.3.1","0.4.0"]}'
  exit 0
fi

# containerd requires a plugin named loopback. This script runs under that name if the reference plugins are
# not installed.
if [ "${0##*/}" = loopback ]; then
  if [ "$CNI_COMMAND" = ADD ]; then
    nsenter "-n$CNI_NETNS" ip link set lo up || fail "the loopback interface cannot be set up"
  fi
  [ "$CNI_COMMAND" != ADD ] ||
    printf '{"cniVersion":"%s","interfaces":[{"name":"lo","sandbox":"%s"}],"ips":[{"version":"4","address":"127.0.0.1/8","interface":0}]}\n' \
      "$cniVersion" "$CNI_NETNS"
  exit 0
fi

# Find the full path of `ip`, because some shells have a limited built-in version.
ip=ip
IFS=:
for folder in $PATH; do
  [ -x "$folder/ip" ] && ip=$folder/ip && break
done
unset IFS

release() {
  "$ip" link delete "$host_end" 2>/dev/null
  { read -r taken <"$state/pods/$CNI_CONTAINERID"; } 2>/dev/null &&
    rm -f "$state/pods/$CNI_CONTAINERID" "$state/taken/$taken"
}

case $CNI_COMMAND in
  DEL) release ;;
  ADD)
    field subnet
    field prefix6
    field mask6
    # This size applies to IPv6-only networks, which have room for more pods than a node can run.
    size=4096
    if [ -n "$subnet" ]; then
      IFS=./ read -r a b c d mask <<END
$subnet
END
      first=$(((a << 24) + (b << 16) + (c << 8) + d))
      size=$((1 << (32 - mask)))
      address gateway $((first + 1))
    fi
    gateway6=${prefix6}1
    if [ ! -e "/proc/sys/net/ipv4/conf/$bridge" ]; then
      "$ip" link add "$bridge" type bridge 2>/dev/null
      [ -n "$subnet" ] && "$ip" address add "$gateway/$mask" dev "$bridge" 2>/dev/null
      [ -n "$prefix6" ] && "$ip" address add "$gateway6/$mask6" dev "$bridge" nodad 2>/dev/null
      "$ip" link set "$bridge" up || fail "cannot create the bridge"
    fi
    [ -d "$state/pods" ] || mkdir -p "$state/taken" "$state/pods"
    # Start searching after the last allocated address, because an address that was just released may still be
    # cached somewhere.
    { read -r last <"$state/last"; } 2>/dev/null || last=1
    tries=0
    own=
    # With noclobber, only one caller can create the file.
    set -C
    while [ -z "$own" ] && [ $tries -lt $((size - 3)) ]; do
      tries=$((tries + 1))
      last=$((last + 1))
      [ $last -gt $((size - 2)) ] && last=2
      { true >"$state/taken/$last"; } 2>/dev/null && own=$last
    done
    set +C
    [ -n "$own" ] || fail "no free address in $subnet"
    echo "$own" >"$state/last"
    echo "$own" >"$state/pods/$CNI_CONTAINERID"
    # Pods get the node's MTU if that is below 1500. The bridge takes its MTU from its ports.
    { read -r mtu </sys/class/net/eth0/mtu && [ "$mtu" -lt 1500 ]; } 2>/dev/null || mtu=1500
    "$ip" -batch - <<END || { release; fail "cannot create the pod's interface"; }
link add $host_end mtu $mtu master $bridge up type veth peer name $CNI_IFNAME mtu $mtu netns ${CNI_NETNS##*/}
link set $host_end type bridge_slave hairpin on
END
    steps="link set lo up
link set $CNI_IFNAME up"
    ips=
    routes=
    # assign VERSION ADDRESS GATEWAY EVERYWHERE [OPTION]
    # Only the gateway is on the pod's link. The node routes all other packets, so its rules apply without
    # br_netfilter.
    assign() {
      steps="$steps
address add $2 dev $CNI_IFNAME noprefixroute $5
route add $3 dev $CNI_IFNAME
route add $4 via $3 dev $CNI_IFNAME"
      ips="$ips${ips:+,}{\"version\":\"$1\",\"interface\":0,\"address\":\"$2\",\"gateway\":\"$3\"}"
      routes="$routes${routes:+,}{\"dst\":\"$4\",\"gw\":\"$3\"}"
    }
    if [ -n "$subnet" ]; then
      address own4 $((first + own))
      assign 4 "$own4/$mask" "$gateway" 0.0.0.0/0
    fi
    [ -z "$prefix6" ] || assign 6 "$prefix6$(printf %x "$own")/$mask6" "$gateway6" ::/0 nodad
    # Use nsenter, because `ip -n` would also copy the node's mount table, which grows with every pod.
    nsenter "-n$CNI_NETNS" "$ip" -batch - <<END || { release; fail "the pod's interface cannot be set up"; }
$steps
END
    # A redirect would let the pod bypass the node. For IPv4, the node sends none.
    [ -z "$prefix6" ] || nsenter "-n$CNI_NETNS" sh -c "echo 0 >/proc/sys/net/ipv6/conf/$CNI_IFNAME/accept_redirects" ||
      { release; fail "cannot turn off IPv6 redirects"; }
    # Chained plugins, such as bandwidth, look for the node's end of the veth pair in the result.
    printf '{"cniVersion":"%s","interfaces":[{"name":"%s","sandbox":"%s"},{"name":"%s"},{"name":"%s"}],' \
      "$cniVersion" "$CNI_IFNAME" "$CNI_NETNS" "$host_end" "$bridge"
    printf '"ips":[%s],"routes":[%s]}\n' "$ips" "$routes"
    ;;
esac
exit 0
