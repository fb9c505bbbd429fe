#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get daemonset agent -o name)" ] || fail "The DaemonSet agent does not exist."
[ "$(get daemonset agent -o jsonpath='{.spec.template.spec.nodeSelector.disk}')" = ssd ] || fail "The DaemonSet does not select nodes with disk=ssd."
[ -n "$(get nodes -l disk=ssd -o name)" ] || fail "No node has the label disk=ssd, so no agent is running."
nodes=$(live_pods -l app=agent | jq -r 'map(select(.status.phase == "Running").spec.nodeName) | join(" and ")')
[ "$nodes" = node01 ] || fail "Agents are running on ${nodes:-no node}."
echo "One agent is running, on node01."
