#!/bin/bash
. /opt/lesson/check.sh

[ "$(node_ready node01)" = Unknown ] || fail "The node is connected again. Stop the writer without reconnecting the node."
lines=$(inside reader -- tail -n 3 /data/journal) || fail "The Pod reader cannot read the file."
[[ $lines != *"on node01"* ]] || fail "The Pod on node01 is still writing."
echo "Only the Pod on controlplane is writing."
