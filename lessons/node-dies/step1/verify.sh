#!/bin/bash
. /opt/lesson/check.sh

[ "$(node_ready node01)" = Unknown ] || fail "node01 is still Ready."
[ "$(get deployment web -o jsonpath='{.status.readyReplicas}')" = 2 ] &&
  [ "$(live_pods -l app=web | jq 'all(.spec.nodeName == "controlplane")')" = true ] || fail "The node is unreachable, and the cluster is still reacting."
[ -s answer ] || fail "The file answer does not contain a name yet."
! grep -q db answer || fail "db-0 was not replaced: the old Pod is still listed on node01."
! grep -q solo answer || fail "solo was not replaced: the old Pod is still listed on node01."
grep -q web answer || fail "The answer does not contain web, db or solo."
echo "Only the Deployment has replaced its Pod."
