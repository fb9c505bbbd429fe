#!/bin/bash
. /opt/lesson/check.sh

read -r priority cpu node < <(get pod urgent -o jsonpath='{.spec.priority} {.spec.containers[0].resources.requests.cpu} {.spec.nodeName}')
[ -n "$priority" ] || fail "There is no Pod urgent."
[ "$cpu" = 3 ] || fail "The Pod urgent has to request 3 CPUs."
[ "$(get deployment sleeper -o jsonpath='{.spec.replicas}')" = 2 ] || fail "The Deployment sleeper has to keep its 2 replicas."
[ "$priority" -gt 0 ] || fail "The Pod urgent has the priority $priority, no more than the others."
[ -n "$node" ] || fail "The Pod urgent has the priority $priority, and waits for room."
echo "The scheduler has made room for urgent on $node."
