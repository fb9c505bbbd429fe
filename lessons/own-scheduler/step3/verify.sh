#!/bin/bash
. /opt/lesson/check.sh

[ "$(get node node01 -o jsonpath='{.spec.unschedulable}')" = true ] || fail "node01 is not cordoned."
pods=$(live_pods -l app=web)
on() { jq --arg node "$1" 'map(select((.spec.nodeName // "") == $node)) | length' <<<"$pods"; }
[ "$(on '')" = 0 ] || fail "Pods waiting for your scheduler: $(on '')."
[ "$(on node01)" = 0 ] || fail "Pods of web on the cordoned node: $(on node01). Fix feasible_nodes, delete the Pods, and run ./scheduler."
[ "$(on controlplane)" -ge 3 ] || fail "The Deployment web does not have its three Pods."
file_has scheduler 'unschedulable|SchedulingDisabled|taints|Ready' ||
  fail "No Pod is on node01, but feasible_nodes does not test whether a node is cordoned. Use the field spec.unschedulable."
echo "Your scheduler has kept all Pods of web off the cordoned node."
