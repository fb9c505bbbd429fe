#!/bin/bash
. /opt/lesson/check.sh

[ "$(member_state controller-manager-1)" = running ] || fail "The controllers are stopped."
count=$(live_pods -l app=web | jq length)
[ "$count" = 3 ] || fail "The controllers are running, but there are not 3 Pods yet."
number=$(answer_number) || fail "There are 3 Pods again. The file answer does not contain a number yet."
[ "$number" = 2 ] || fail "The number of Pods created since the controllers started is not $number."
echo "The controllers created only the 2 missing Pods."
