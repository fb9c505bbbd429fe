#!/bin/bash
. /opt/lesson/check.sh

read -r node phase < <(get pod db-0 -o jsonpath='{.spec.nodeName} {.status.phase}')
[ "$node" != node01 ] || fail "The Pod db-0 is still listed on node01. An ordinary delete waits for that node's kubelet, even if kubectl does not."
[ "$phase" = Running ] || fail "The new db-0 does not run yet."
echo "A new db-0 runs on $node."
