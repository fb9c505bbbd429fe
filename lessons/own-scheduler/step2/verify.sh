#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get deployment web -o name)" ] || fail "The Deployment web does not exist."
pods=$(live_pods --field-selector spec.schedulerName=mine)
on() { jq --arg node "$1" 'map(select((.spec.nodeName // "") == $node)) | length' <<<"$pods"; }
[ "$(on '')" = 0 ] || fail "Pods waiting for your scheduler: $(on '')."
[ "$(on controlplane) $(on node01)" = "2 2" ] || fail "Number of your Pods: $(on controlplane) on controlplane and $(on node01) on node01."
echo "Each node has two of your Pods."
