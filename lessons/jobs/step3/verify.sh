#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get daemonset agent -o name)" ] || fail "There is no DaemonSet agent."
[ "$(get daemonset agent -o jsonpath='{.spec.template.spec.nodeSelector.disk}')" = ssd ] || fail "The DaemonSet does not ask for nodes with disk=ssd."
[ -n "$(get nodes -l disk=ssd -o name)" ] || fail "No node has the label disk=ssd, so there is no agent at all."
nodes=$(live_pods -l app=agent | jq -r 'map(select(.status.phase == "Running").spec.nodeName) | join(" and ")')
[ "$nodes" = node01 ] || fail "Agents run on ${nodes:-no node}."
echo "One agent runs, on node01."
