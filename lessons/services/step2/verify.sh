#!/bin/bash
. /opt/lesson/check.sh

[ "$(get service web -o jsonpath='{.spec.sessionAffinity}')" = ClientIP ] || fail "The Service still chooses a Pod separately for each connection.$(unapplied service.yaml ClientIP)"
count=$(get endpointslices -l kubernetes.io/service-name=web -o json | jq '[.items[].endpoints[]? | select(.conditions.ready)] | length')
[ "${count:-0}" -ge 3 ] || fail "Only ${count:-0} of the three Pods are endpoints of the Service."
names=$(inside client -- sh -c 'for i in $(seq 8); do timeout 2 wget -q -O - http://web; done' | sort -u)
[ "$(wc -w <<<"$names")" = 1 ] || fail "Eight requests were answered by $(wc -w <<<"$names") different Pods."
echo "All eight requests went to $names."
