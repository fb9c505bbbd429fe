#!/bin/bash
. /opt/lesson/check.sh

read -r node phase < <(get pod db-0 -o jsonpath='{.spec.nodeName} {.status.phase}')
[ "$node" != node01 ] || fail "The Pod db-0 is still listed on node01. A normal deletion waits for that node's kubelet, even if kubectl does not wait."
[ "$phase" = Running ] || fail "The new db-0 is not running yet."
echo "A new db-0 is running on $node."
