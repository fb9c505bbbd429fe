#!/bin/bash
. /opt/lesson/check.sh

left=$(live_pods | jq -r 'map(.metadata.name) | join(" ")')
for pod in ash birch cedar; do
  [[ " $left " == *" $pod "* ]] || fail "The production Pod $pod was deleted. $AGAIN"
done
[ "$left" = "ash birch cedar" ] || fail "These Pods are left: $left. Only ash, birch and cedar are in production."
echo "Only the three production Pods are left."
