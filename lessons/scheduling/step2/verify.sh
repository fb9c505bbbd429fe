#!/bin/bash
. /opt/lesson/check.sh

read -r priority cpu node < <(get pod urgent -o jsonpath='{.spec.priority} {.spec.containers[0].resources.requests.cpu} {.spec.nodeName}')
[ -n "$priority" ] || fail "The Pod urgent does not exist."
[ "$cpu" = 3 ] || fail "The Pod urgent must request 3 CPUs."
[ "$(get deployment sleeper -o jsonpath='{.spec.replicas}')" = 2 ] || fail "The Deployment sleeper must keep its 2 replicas."
[ "$priority" -gt 0 ] || fail "The Pod urgent has priority $priority, which is not higher than that of the other Pods."
[ -n "$node" ] || fail "The Pod urgent has priority $priority and is waiting for resources."
[[ $(event_messages reason=Preempted) == *"$(get pod urgent -o jsonpath='{.metadata.uid}')"* ]] ||
  fail "The scheduler did not have to preempt a Pod for urgent. Delete urgent, wait until both idle Pods are running, and create it again."
matches '.status.phase == "Running"' pod urgent || fail "The Pod urgent is assigned to $node, but is not running yet."
echo "The scheduler has made room for urgent on $node."
