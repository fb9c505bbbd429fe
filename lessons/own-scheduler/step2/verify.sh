#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get deployment web -o name)" ] || fail "The Deployment web does not exist."
pods=$(live_pods --field-selector spec.schedulerName=mine)
on() { jq --arg node "$1" 'map(select((.spec.nodeName // "") == $node)) | length' <<<"$pods"; }
[ "$(on '')" = 0 ] || fail "Pods waiting for your scheduler: $(on '')."
[ "$(on controlplane) $(on node01)" = "2 2" ] || fail "Number of your Pods: $(on controlplane) on controlplane and $(on node01) on node01."
# Pods can also be spread by chance or by hand, so call the function with made-up numbers, unless it counts
# the Pods itself.
eval "$(sed -n '/^score *()/,/^}/p' scheduler)"
pods_on() { [ "$1" = "$emptier" ] && echo 1 || echo 3; }
[[ $(declare -f score) == *kubectl* ]] || for emptier in controlplane node01; do
  [ "$(for node in controlplane node01; do echo "$(score $node) $node"; done | sort -n | tail -n 1 | cut -d ' ' -f 2)" = $emptier ] ||
    fail "The Pods are spread evenly, but score does not give the node with the fewest Pods the highest number."
done
echo "Each node has two of your Pods."
