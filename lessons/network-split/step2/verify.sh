#!/bin/bash
. /opt/lesson/check.sh

lines=$(inside reader -- tail -n 3 /data/journal) || fail "The Pod reader cannot read the file."
[[ $lines != *"on node01"* ]] || fail "The Pod on node01 is still writing."
[ "$(member_state node01)" != running ] || fail "node01 was connected again, so its kubelet has stopped the old Pod. $AGAIN"
matches '.status.readyReplicas == 1' deployment writer || fail "The Deployment writer must keep one running Pod."
echo "Only the Pod on controlplane is writing."
