#!/bin/bash
. /opt/lesson/check.sh

read -r leader term down < <(store | jq -r '"\(map(select(.role == "leader"))[0] | "\(.name) \(.term)") \(map(select(.state != "running").name) | join(" and "))"')
[ -n "$down" ] || fail "All three etcd members are running."
[[ $down != *" and "* ]] || fail "$down are down. Start them again, and kill only the leader."
[ "$leader" != null ] || fail "etcd has no leader at the moment."
retry="Start $down, look up the leader, and run the whole command again."
grep -qs confirmed writes.log || fail "writes.log contains no confirmed write. $retry"
mapfile -t leaders < <(sed -n 's/^leader: //p' writes.log | tail -n 2)
[ ${#leaders[@]} = 2 ] || fail "The script has not finished. If you have interrupted it, try again."
[ "${leaders[0]}" = "$down" ] || fail "$down was not the leader when the script started. $retry"
[ "${leaders[1]}" != "$down" ] || fail "The script had already finished when $down was killed. $retry"
echo "$leader is the new leader, in term $term."
