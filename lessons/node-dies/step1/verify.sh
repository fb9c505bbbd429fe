#!/bin/bash
. /opt/lesson/check.sh

[ "$(node_ready node01)" = Unknown ] || fail "The cluster takes node01 for alive."
[ "$(get deployment web -o jsonpath='{.status.readyReplicas}')" = 2 ] &&
  [ "$(live_pods -l app=web | jq 'all(.spec.nodeName == "controlplane")')" = true ] || fail "The node is silent, and the cluster is still reacting."
[ -s answer ] || fail "The file answer has no name yet."
! grep -q db answer || fail "There is no new db-0: the old one is still listed on node01."
! grep -q solo answer || fail "There is no new solo: the old one is still listed on node01."
grep -q web answer || fail "The answer names none of web, db and solo."
echo "Only the Deployment has replaced its Pod."
