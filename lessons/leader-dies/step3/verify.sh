#!/bin/bash
. /opt/lesson/check.sh

members=$(store)
down=$(jq -r 'map(select(.role == null).name) | join(" and ")' <<<"$members")
[ -z "$down" ] || fail "No response from $down."
[[ $(answer) == etcd-* ]] || fail "All three members are running. The file answer does not name one of them yet."
leader=$(jq -r 'map(select(.role == "leader"))[0].name' <<<"$members")
[ "$(answer)" = "$leader" ] || fail "$(answer) is a follower."
echo "$leader is the leader, and all three members are running."
