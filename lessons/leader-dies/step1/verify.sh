#!/bin/bash
. /opt/lesson/check.sh

read -r down leader term < <(store | jq -r '"\(map(select(.state != "running")) | length) \(map(select(.role == "leader"))[0] | "\(.name) \(.term)")"')
[ "$down" != 0 ] || fail "All three members of the store run."
[ "$down" = 1 ] || fail "$down members are down. Start them again, and kill only the leader."
[ "$leader" != null ] || fail "The store has no leader at the moment."
[ "$term" -gt "$(cat /var/tmp/first-term)" ] || fail "$leader leads as before, so you have killed a follower. Start it again."
[ -s writes.log ] || fail "$leader has taken over, but there is no writes.log. Start the dead member, and try again with the script."
echo "$leader has taken over, in term $term."
