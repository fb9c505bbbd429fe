#!/bin/bash
. /opt/lesson/check.sh

window=$(get hpa shop -o jsonpath='{.spec.behavior.scaleDown.stabilizationWindowSeconds}')
[ "${window:-300}" -le 10 ] || fail "The autoscaler holds back for ${window:-300} seconds before it removes Pods."
[ -z "$(get pod customers -o name)" ] || fail "The Pod customers still sends requests."
replicas=$(get deployment shop -o jsonpath='{.spec.replicas}')
[ "$replicas" = 1 ] || fail "The Deployment still has $replicas replicas. The autoscaler looks every 15 seconds."
echo "The autoscaler has gone down to one Pod."
