#!/bin/bash
. /opt/lesson/check.sh

writers=$(inside reader -- tail -n 4 /data/journal | awk '{print $2}' | sort -u | wc -l)
if [ "$writers" != 2 ]; then
  [ -n "$(get pods -l app=writer --field-selector spec.nodeName=node01 -o name)" ] || fail "node01 no longer has a Pod of writer. $AGAIN"
  [ "$(member_state node01)" = running ] || fail "node01 is down, but it should only be disconnected. $AGAIN"
  [ "$(node_ready node01)" = Unknown ] || fail "node01 is still Ready."
  fail "The node is unreachable, and the cluster is still reacting."
fi
number=$(answer_number) || fail "The file answer does not contain a number yet."
[ "$number" = 2 ] || fail "The number of Pods that are writing to the file is not $number."
echo "Two Pods are writing to the file, even though the Deployment has one replica."
