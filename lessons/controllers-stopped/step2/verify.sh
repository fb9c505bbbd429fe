#!/bin/bash
. /opt/lesson/check.sh

[ "$(member_state controller-manager-1)" = running ] || fail "The controllers are stopped."
count=$(live_pods -l app=web | jq length)
[ "$count" = 3 ] || fail "The controllers run, and have not made it 3 Pods yet."
[ -s answer ] || fail "There are 3 Pods again. The file answer has no number yet."
[ "$(answer)" = 2 ] || fail "The number of Pods that were created since the start is not $(answer)."
echo "The controllers have created the 2 Pods that were missing, and no more."
