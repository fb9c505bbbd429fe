#!/bin/bash
. /opt/lesson/check.sh

window=$(get hpa shop -o jsonpath='{.spec.behavior.scaleDown.stabilizationWindowSeconds}')
[ "${window:-300}" -le 10 ] || fail "The autoscaler waits ${window:-300} seconds before it scales down."
[ -z "$(get pod customers -o name)" ] || fail "The Pod customers is still sending requests."
replicas=$(get deployment shop -o jsonpath='{.spec.replicas}')
[ "$replicas" = 1 ] || fail "The Deployment still has $replicas replicas. The autoscaler checks every 15 seconds."
echo "The autoscaler has scaled down to one Pod."
