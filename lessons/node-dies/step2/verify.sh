#!/bin/bash
. /opt/lesson/check.sh

read -r phase created node < <(get pod db-0 -o jsonpath='{.status.phase} {.metadata.creationTimestamp} {.spec.nodeName}')
failed=$(get node node01 -o jsonpath='{.status.conditions[?(@.type=="Ready")].lastTransitionTime}')
[[ $node != controlplane || ! $created < $failed && $(node_ready node01) != True ]] ||
  fail "db-0 has moved, but node01 did not stay down. Start and uncordon node01, delete db-0 so that it returns there, and kill the node again."
[ "$(member_state node01)" = down ] || fail "node01 is up again, but this step needs a failed node. Kill it again with kubelab kill node01 --watch."
[ "$node" != node01 ] || fail "The Pod db-0 is still listed on node01. A normal deletion waits for that node's kubelet, even if kubectl does not wait."
[ "$phase" = Running ] || fail "The new db-0 is not running yet."
echo "A new db-0 is running on $node."
