#!/bin/bash
. /opt/lesson/check.sh

members=$(store)
down=$(jq -r 'map(select(.role == null).name) | join(" and ")' <<<"$members")
[ -z "$down" ] || fail "No response from $down. Start it with kubelab start."
name=$(answer | grep -oE '[0-9]' | sed 's/^/etcd-/')
[[ $name == etcd-[123] ]] || fail "All three members are running. The file answer does not name one of them yet."
leader=$(jq -r 'map(select(.role == "leader"))[0].name' <<<"$members")
[ "$name" = "$leader" ] || fail "$name is a follower."
echo "$leader is the leader, and all three members are running."
