#!/bin/bash
. /opt/lesson/check.sh

members=$(store)
cut=$(jq -r 'map(select(.isCut).name) | join(" and ")' <<<"$members")
read -r leader term < <(jq -r 'map(select(.role == "leader" and (.isCut | not)))[0] | "\(.name) \(.term)"' <<<"$members")
[ -n "$cut" ] || fail "No etcd member is disconnected."
[[ $cut != *" and "* ]] || fail "$cut are disconnected, so there is no quorum. Reconnect them."
[ "$leader" != null ] || fail "The other two members have not elected a leader yet."
# Prints the log entries in which a member reports a change of its role.
roles() { kubelab logs "$1" | jq -Rn '[inputs | fromjson? | select(.role and .term)]'; }
# A disconnected member does not learn about a later election, so its last term is the one in which it was
# disconnected.
roles "$cut" | jq -e 'last.term as $term | any(.term == $term and .role == "leader")' >/dev/null ||
  fail "$leader is still the leader, so you disconnected a follower. Reconnect it."
created=$(get configmap after-the-split -o jsonpath='{.metadata.creationTimestamp}')
[ -n "$created" ] || fail "$leader is the new leader. The ConfigMap after-the-split does not exist yet."
elected=$(roles "$leader" | jq -r 'last.ts // empty')
# A write can also be sent during the election, which takes up to 3 seconds.
(($(date +%s -d "$created") + 3 >= $(date +%s -d "${elected:-$created}"))) ||
  fail "The ConfigMap after-the-split was created before the split. Delete it, and create it again."
echo "$leader is the new leader in term $term and accepts writes."
