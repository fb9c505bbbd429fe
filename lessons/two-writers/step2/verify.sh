#!/bin/bash
. /opt/lesson/check.sh

count=$(get configmap counter -o jsonpath='{.data.count}')
! grep -q '^[^#]*del(.metadata.resourceVersion)' add-one || fail "The counter is $count, and add-one still writes without a resourceVersion."
[ "$count" = 9 ] || fail "The counter is $count. After ./race it should be 9."
echo "All 9 increments were counted."
