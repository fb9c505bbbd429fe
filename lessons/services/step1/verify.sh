#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get service web -o name)" ] || fail "There is no Service web."
read -r count port < <(get endpointslices -l kubernetes.io/service-name=web -o json |
  jq -r '"\([.items[].endpoints[]?] | length) \([.items[].ports[]?.port][0])"')
[ "${count:-0}" -gt 0 ] || fail "The Service selects no Pod."
[ "$port" = 8080 ] || fail "The Service leads to port $port of $count Pods, and nothing listens there."
name=$(inside client -- timeout 2 wget -q -O - http://web) || fail "The Service has $count endpoints, but http://web does not answer on port 80."
echo "http://web was answered by $name."
