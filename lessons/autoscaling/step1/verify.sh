#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get hpa shop -o name)" ] || fail "There is no autoscaler shop."
request=$(get deployment shop -o jsonpath='{.spec.template.spec.containers[0].resources.requests.cpu}')
[ -n "$request" ] || fail "The container requests no CPU, so the autoscaler has no percentage.$(unapplied shop.yaml requests:)"
[ "$request" = 100m ] || fail "The container requests $request of CPU, not 100m."
read -r wanted scaled < <(get hpa shop -o jsonpath='{.status.desiredReplicas} {.status.lastScaleTime}')
[ -n "$scaled" ] && [ "$wanted" -gt 1 ] || fail "The request is right. The autoscaler has not added Pods yet."
echo "The autoscaler has asked for $wanted replicas."
