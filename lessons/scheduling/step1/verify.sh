#!/bin/bash
. /opt/lesson/check.sh

read -r cpu node < <(get pod report -o jsonpath='{.spec.containers[0].resources.requests.cpu} {.spec.nodeName}')
[ -n "$cpu" ] || fail "There is no Pod report with a request for CPU."
[ -n "$node" ] || fail "The Pod report requests $cpu, and no node has that much CPU left."
[ "$(get deployment sleeper -o jsonpath='{.status.readyReplicas}')" = 2 ] || fail "The two sleepers have to keep running."
[ "$cpu" = 1 ] || fail "The Pod report fits with $cpu, but that is not the largest request that fits beside a sleeper."
echo "The Pod report has the last free CPU of $node."
