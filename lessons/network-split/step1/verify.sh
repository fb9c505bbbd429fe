#!/bin/bash
. /opt/lesson/check.sh

[ "$(node_ready node01)" = Unknown ] || fail "The cluster still hears from node01."
writers=$(inside reader -- tail -n 4 /data/journal | awk '{print $2}' | sort -u | wc -l)
[ "$writers" = 2 ] || fail "The node is silent. If it is cut off and not dead, the file will show more in a moment."
[ -s answer ] || fail "The file answer has no number yet."
[ "$(answer)" = 2 ] || fail "The number of Pods that write into the file is not $(answer)."
echo "Two Pods write into the file, for a Deployment of one replica."
