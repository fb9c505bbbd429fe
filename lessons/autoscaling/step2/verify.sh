#!/bin/bash
. /opt/lesson/check.sh

window=$(get hpa shop -o jsonpath='{.spec.behavior.scaleDown.stabilizationWindowSeconds}')
[ "${window:-300}" -le 10 ] || fail "The autoscaler waits ${window:-300} seconds before it scales down."
matches '.spec.maxReplicas > 1' hpa shop || fail "With a maxReplicas of 1, the autoscaler can never add a Pod. Set it back to 6."
[ -z "$(get pod customers -o name)" ] || fail "The Pod customers is still sending requests."
replicas=$(get deployment shop -o jsonpath='{.spec.replicas}')
[ "$replicas" = 1 ] || fail "The Deployment still has $replicas replicas. The autoscaler checks every 15 seconds."
[[ $(event_messages reason=SuccessfulRescale) == *"New size: 1; reason: All metrics"* ]] ||
  fail "The autoscaler did not remove the Pods. Scale the Deployment to 3, and wait for the autoscaler to scale it down."
echo "The autoscaler has scaled down to one Pod."
