#!/bin/bash
. /opt/lesson/check.sh

read -r phase node < <(get pod first -o jsonpath='{.status.phase} {.spec.nodeName}')
[ -n "$phase" ] || fail "The Pod first does not exist. Apply first.yaml."
[ -n "$node" ] || fail "The Pod first is not assigned to a node."
[ "$node" = node01 ] || fail "The Pod first is bound to $node, not to node01."
[ "$phase" = Running ] || fail "The Pod first is bound to node01, but is not running yet."
echo "The kubelet on node01 has found the Pod and is running it."
