#!/bin/bash
. /opt/lesson/check.sh

[ "$(node_ready node01)" = True ] || fail "node01 is not Ready."
! matches .spec.unschedulable node node01 || fail "node01 is cordoned, so it gets no new Pods. Uncordon it."
nodes=$(live_pods -l app=web | jq -r 'map(select(.status.phase == "Running").spec.nodeName) | sort | join(" and ")')
[ "$nodes" = "controlplane and node01" ] || fail "The Pods of web are running on ${nodes:-no node}."
echo "Each node has one Pod of web."
