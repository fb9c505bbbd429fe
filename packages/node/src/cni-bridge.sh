#!/bin/sh
# CNI plugin of a kubelab node: joins pods to the node's bridge with addresses of its pod CIDRs. As `loopback` it switches lo on.
# Needs nothing but `ip`. Numbers that are taken lie in /run, which goes with the node and all its pods.
config=$(cat)
field() { printf '%s' "$config" | tr -d '\n' | sed -n "s/.*\"$1\"[ ]*:[ ]*\"\([^\"]*\)\".*/\1/p"; }
version=$(field cniVersion)
state=/run/kubelab-cni
bridge=cni0
# By its path, because some shells have a smaller `ip` of their own.
ip=$(which ip 2>/dev/null || command -v ip)
ip() { "$ip" "$@"; }

fail() {
  printf '{"cniVersion":"%s","code":100,"msg":"%s"}\n' "${version:-0.4.0}" "$1"
  exit 1
}
number() { IFS=. read -r a b c d <<END
$1
END
  echo $(((a << 24) + (b << 16) + (c << 8) + d)); }
address() { echo "$(($1 >> 24 & 255)).$(($1 >> 16 & 255)).$(($1 >> 8 & 255)).$(($1 & 255))"; }
address6() { printf '%s%x' "$prefix6" "$1"; }

if [ "$CNI_COMMAND" = VERSION ]; then
  echo '{"cniVersion":"0.4.0","supportedVersions":["0.3.0","0.3.1","0.4.0"]}'
  exit 0
fi
namespace=${CNI_NETNS##*/}

if [ "${0##*/}" = loopback ]; then
  if [ "$CNI_COMMAND" = ADD ]; then
    ip -n "$namespace" link set lo up || fail "lo cannot be switched on"
    printf '{"cniVersion":"%s","interfaces":[{"name":"lo","sandbox":"%s"}],"ips":[{"version":"4","address":"127.0.0.1/8","interface":0}]}\n' \
      "$version" "$CNI_NETNS"
  fi
  exit 0
fi

host_end=v$(printf '%.12s' "$CNI_CONTAINERID")
mkdir -p "$state/taken" "$state/pods"

release() {
  taken=$(cat "$state/pods/$CNI_CONTAINERID" 2>/dev/null)
  [ -n "$taken" ] && rmdir "$state/taken/$taken" 2>/dev/null
  rm -f "$state/pods/$CNI_CONTAINERID"
}

case $CNI_COMMAND in
  DEL)
    ip link delete "$host_end" 2>/dev/null
    release
    ;;
  ADD)
    subnet=$(field subnet)
    prefix6=$(field prefix6)
    mask6=$(field mask6)
    # An IPv6 network has room for more pods than a node can run.
    size=4096
    if [ -n "$subnet" ]; then
      mask=${subnet#*/}
      first=$(number "${subnet%/*}")
      size=$((1 << (32 - mask)))
      gateway=$(address $((first + 1)))
    fi
    if ! ip link show "$bridge" >/dev/null 2>&1; then
      ip link add "$bridge" type bridge 2>/dev/null
      [ -n "$subnet" ] && ip address add "$gateway/$mask" dev "$bridge" 2>/dev/null
      [ -n "$prefix6" ] && ip -6 address add "$(address6 1)/$mask6" dev "$bridge" nodad 2>/dev/null
      ip link set "$bridge" up || fail "the bridge cannot be made"
    fi
    # From behind the last number on: one that was just given back may still be remembered somewhere.
    last=$(cat "$state/last" 2>/dev/null || echo 1)
    tries=0
    own=
    while [ $tries -lt $((size - 3)) ]; do
      tries=$((tries + 1))
      last=$((last + 1))
      [ $last -gt $((size - 2)) ] && last=2
      # Making a folder succeeds for one caller only.
      if mkdir "$state/taken/$last" 2>/dev/null; then
        own=$last
        break
      fi
    done
    [ -n "$own" ] || fail "no free address in $subnet"
    echo $last >"$state/last"
    echo "$own" >"$state/pods/$CNI_CONTAINERID"
    # Pods send no larger packets than their node does. The bridge follows its ports.
    { read -r mtu </sys/class/net/eth0/mtu && [ "$mtu" -lt 1500 ]; } 2>/dev/null || mtu=1500
    ip -batch - <<END || { release; fail "the pod's interface cannot be made"; }
link add $host_end mtu $mtu type veth peer name $CNI_IFNAME mtu $mtu netns $namespace
link set $host_end master $bridge up
link set $host_end type bridge_slave hairpin on
END
    ips=
    routes=
    ip -n "$namespace" link set "$CNI_IFNAME" up || { release; fail "the pod's interface cannot be set up"; }
    if [ -n "$subnet" ]; then
      own4=$(address $((first + own)))
      ip -n "$namespace" -batch - <<END || { release; fail "the pod's interface cannot be set up"; }
address add $own4/$mask dev $CNI_IFNAME
route add default via $gateway
END
      ips="{\"version\":\"4\",\"interface\":0,\"address\":\"$own4/$mask\",\"gateway\":\"$gateway\"}"
      routes="{\"dst\":\"0.0.0.0/0\",\"gw\":\"$gateway\"}"
    fi
    if [ -n "$prefix6" ]; then
      own6=$(address6 "$own")
      ip -n "$namespace" -6 -batch - <<END || { release; fail "the pod's IPv6 address cannot be set up"; }
address add $own6/$mask6 dev $CNI_IFNAME nodad
route add default via $(address6 1) dev $CNI_IFNAME
END
      ips="$ips${ips:+,}{\"version\":\"6\",\"interface\":0,\"address\":\"$own6/$mask6\",\"gateway\":\"$(address6 1)\"}"
      routes="$routes${routes:+,}{\"dst\":\"::/0\",\"gw\":\"$(address6 1)\"}"
    fi
    printf '{"cniVersion":"%s","interfaces":[{"name":"%s","sandbox":"%s"}],' "$version" "$CNI_IFNAME" "$CNI_NETNS"
    printf '"ips":[%s],"routes":[%s]}\n' "$ips" "$routes"
    ;;
esac
exit 0
