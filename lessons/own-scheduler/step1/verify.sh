#!/bin/bash
. /opt/lesson/check.sh

read -r phase node < <(get pod first -o jsonpath='{.status.phase} {.spec.nodeName}')
[ -n "$phase" ] || fail "There is no Pod first. Apply first.yaml."
[ -n "$node" ] || fail "The Pod first has no node."
[ "$node" = node01 ] || fail "The Pod first is bound to $node, not to node01."
[ "$phase" = Running ] || fail "The Pod first is bound to node01, and does not run yet."
echo "The kubelet of node01 has found the Pod, and runs it."
