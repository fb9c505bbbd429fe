#!/bin/bash
. /opt/lesson/check.sh

[ "$(member_state node01)" = down ] || fail "node01 is not down. Kill it with kubelab kill node01."
[ "$(node_ready node01)" = Unknown ] || fail "node01 is down, but it is still Ready."
[ "$(get deployment web -o jsonpath='{.status.readyReplicas}')" = 2 ] &&
  [ "$(live_pods -l app=web | jq 'all(.spec.nodeName == "controlplane")')" = true ] || fail "The node is unreachable, and the cluster is still reacting."
[ -s answer ] || fail "The file answer does not contain a name yet."
# A word can be the name of a Pod, whose random part can contain any letters.
names=$(answer_words | cut -d - -f 1)
! grep -qx db <<<"$names" || fail "db-0 was not replaced: the old Pod is still listed on node01."
! grep -qx solo <<<"$names" || fail "solo was not replaced: the old Pod is still listed on node01."
grep -qx web <<<"$names" || fail "The answer does not contain web, db or solo."
echo "Only the Deployment has replaced its Pod."
