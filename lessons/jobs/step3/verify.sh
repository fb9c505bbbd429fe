#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get daemonset agent -o name)" ] || fail "The DaemonSet agent does not exist."
matches '.spec.template.spec | .nodeSelector.disk == "ssd" or any(.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution | ..; .key? == "disk")' daemonset agent ||
  fail "The DaemonSet does not select nodes with disk=ssd.$(unapplied agent.yaml disk)"
[ -n "$(get nodes -l disk=ssd -o name)" ] || fail "No node has the label disk=ssd, so no agent is running."
! matches '.metadata.labels.disk == "ssd"' node controlplane || fail "controlplane has no SSD. Remove its label with kubectl label node controlplane disk-."
nodes=$(live_pods -l app=agent | jq -r 'map(select(.status.phase == "Running").spec.nodeName) | join(" and ")')
[ "$nodes" = node01 ] || fail "Agents are running on ${nodes:-no node}."
echo "One agent is running, on node01."
