#!/bin/bash
. /opt/lesson/check.sh

[ "$(node_ready node01)" = Unknown ] || fail "node01 is still Ready."
writers=$(inside reader -- tail -n 4 /data/journal | awk '{print $2}' | sort -u | wc -l)
[ "$writers" = 2 ] || fail "The node is unreachable. If it is disconnected but still running, the file will show that in a moment."
[ -s answer ] || fail "The file answer does not contain a number yet."
[ "$(answer)" = 2 ] || fail "The number of Pods that are writing to the file is not $(answer)."
echo "Two Pods are writing to the file, even though the Deployment has one replica."
