#!/bin/bash
. /opt/lesson/check.sh

version=$(get deployment web -o jsonpath='{.spec.template.spec.containers[0].env[?(@.name=="VERSION")].value}')
[ "$version" = 2 ] || fail "The Deployment's template has version ${version:-none}.$(unapplied web.yaml 'value: *"?2')"
rolled_out web || fail "The update to version 2 is under way."
echo "All Pods run version 2."
