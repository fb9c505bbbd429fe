#!/bin/bash
. /opt/lesson/check.sh

version=$(get deployment web -o jsonpath='{.spec.template.spec.containers[0].env[?(@.name=="VERSION")].value}')
[ "$version" = 2 ] || fail "The Deployment's template has version ${version:-none}.$(unapplied web.yaml 'value: *"?2')"
! matches .spec.paused deployment web || fail "The Deployment is paused. Resume it with kubectl rollout resume."
! matches '.spec.replicas == 0' deployment web || fail "The Deployment has no replicas. Scale it back to 3."
rolled_out web || fail "The rollout of version 2 is in progress."
echo "All Pods are running version 2."
