#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get service web -o name)" ] || fail "There is no Service web."
read -r count port < <(get endpointslices -l kubernetes.io/service-name=web -o json |
  jq -r '"\([.items[].endpoints[]?] | length) \([.items[].ports[]?.port][0])"')
[ "${count:-0}" -gt 0 ] || fail "The Service selects no Pod.$(unapplied service.yaml 'app: *web *$')"
[ "$port" = 8080 ] || fail "The Service leads to port $port of $count Pods, and nothing listens there.$(unapplied service.yaml 'targetPort: *8080')"
[ -n "$(get service web -o jsonpath='{.spec.ports[?(@.port==80)].port}')" ] ||
  fail "http://web means port 80, and the Service no longer has that port. Only its targetPort has to be that of the Pods."
name=$(inside client -- timeout 2 wget -q -O - http://web) || fail "The Service has $count endpoints, but http://web does not answer on port 80."
echo "http://web was answered by $name."
