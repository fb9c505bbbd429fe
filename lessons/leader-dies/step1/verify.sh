#!/bin/bash
. /opt/lesson/check.sh

read -r down leader term < <(store | jq -r '"\(map(select(.state != "running")) | length) \(map(select(.role == "leader"))[0] | "\(.name) \(.term)")"')
[ "$down" != 0 ] || fail "All three etcd members are running."
[ "$down" = 1 ] || fail "$down members are down. Start them again, and kill only the leader."
[ "$leader" != null ] || fail "etcd has no leader at the moment."
[ "$term" -gt "$(cat /var/tmp/first-term)" ] || fail "$leader is still the leader, so you killed a follower. Start it again."
[ -s writes.log ] || fail "$leader is the new leader, but writes.log does not exist. Start the killed member, and try again with the script."
echo "$leader is the new leader, in term $term."
