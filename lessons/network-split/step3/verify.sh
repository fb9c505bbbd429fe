#!/bin/bash
. /opt/lesson/check.sh

read -r cut leader term < <(store | jq -r '"\(map(select(.isCut)) | length) \(map(select(.role == "leader" and (.isCut | not)))[0] | "\(.name) \(.term)")"')
[ "$cut" != 0 ] || fail "No member of the store is cut off."
[ "$cut" = 1 ] || fail "$cut members are cut off, so no majority is left. Reconnect them."
[ "$leader" != null ] || fail "The other two members have not elected a leader yet."
[ "$term" -gt "$(cat /var/tmp/first-term)" ] || fail "$leader leads as before, so you have cut off a follower. Reconnect it."
[ -n "$(get configmap after-the-split -o name)" ] || fail "$leader has taken over. There is no ConfigMap after-the-split yet."
echo "$leader has taken over in term $term, and stores writes."
