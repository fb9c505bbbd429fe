#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get hpa shop -o name)" ] || fail "The HorizontalPodAutoscaler shop does not exist."
request=$(get deployment shop -o jsonpath='{.spec.template.spec.containers[0].resources.requests.cpu}')
[ -n "$request" ] || fail "The container has no CPU request, so the autoscaler cannot calculate utilization.$(unapplied shop.yaml requests:)"
[ "$request" = 100m ] || fail "The container requests $request of CPU, not 100m."
matches '.spec.minReplicas == 1' hpa shop || fail "minReplicas adds Pods whatever the load is. Set it back to 1."
read -r wanted scaled < <(get hpa shop -o jsonpath='{.status.desiredReplicas} {.status.lastScaleTime}')
[ -n "$scaled" ] || matches '.spec.replicas == 1' deployment shop || fail "The Deployment was scaled by hand. Scale it to 1, and let the autoscaler add Pods."
[ -n "$scaled" ] && [ "$wanted" -gt 1 ] || fail "The request is correct. The autoscaler has not added Pods yet."
echo "The autoscaler has scaled the Deployment to $wanted replicas."
