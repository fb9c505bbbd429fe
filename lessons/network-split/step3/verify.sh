#!/bin/bash
. /opt/lesson/check.sh

read -r cut leader term < <(store | jq -r '"\(map(select(.isCut)) | length) \(map(select(.role == "leader" and (.isCut | not)))[0] | "\(.name) \(.term)")"')
[ "$cut" != 0 ] || fail "No etcd member is disconnected."
[ "$cut" = 1 ] || fail "$cut members are disconnected, so there is no quorum. Reconnect them."
[ "$leader" != null ] || fail "The other two members have not elected a leader yet."
[ "$term" -gt "$(cat /var/tmp/first-term)" ] || fail "$leader is still the leader, so you disconnected a follower. Reconnect it."
[ -n "$(get configmap after-the-split -o name)" ] || fail "$leader is the new leader. The ConfigMap after-the-split does not exist yet."
echo "$leader is the new leader in term $term and accepts writes."
