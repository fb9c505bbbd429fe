#!/bin/bash
. /opt/lesson/check.sh

[ "$(member_state scheduler-1)" = running ] || fail "The scheduler does not create Pods. Start it again."
[ "$(member_state controller-manager-1)" != running ] || fail "The controllers are running."
wanted=$(get deployment web -o jsonpath='{.spec.replicas}')
[ "$wanted" = 3 ] || fail "The controllers are stopped, and the Deployment specifies ${wanted:-no} replicas."
matches '.metadata.generation - .status.observedGeneration >= 2' deployment web ||
  fail "The controllers have not missed two changes. While they are stopped, scale web to 6 and then to 3."
count=$(live_pods -l app=web | jq length)
[ "$count" != 0 ] || fail "Both Pods were deleted, but one should be left. $AGAIN"
[ "$count" = 1 ] || fail "The Deployment specifies 3 replicas. $count Pods are left, but there should be one."
echo "The Deployment specifies 3 replicas and has 1 Pod, and no controller is correcting that."
