#!/bin/bash
. /opt/lesson/check.sh

read -r cpu node < <(get pod report -o jsonpath='{.spec.containers[0].resources.requests.cpu} {.spec.nodeName}')
[ -n "$cpu" ] || fail "There is no Pod named report with a CPU request."
[ -n "$node" ] || fail "The Pod report requests $cpu, and no node has that much CPU left."
[ "$(get deployment sleeper -o jsonpath='{.status.readyReplicas}')" = 2 ] || fail "The two Pods of sleeper must keep running."
matches '.status.phase == "Running"' pod report || fail "The Pod report is assigned to $node, but is not running."
[ "$cpu" = 1 ] || fail "The Pod report fits with $cpu, but a larger request would also fit next to a sleeper Pod."
echo "The Pod report has requested the last free CPU on $node."
