#!/bin/bash
. /opt/lesson/check.sh

created=$(get pod db-1 -o json | jq 'select(.status.phase == "Running") | .metadata.creationTimestamp | fromdate')
[ -n "$created" ] || fail "The Pod db-1 is not running at the moment."
written=$(inside db-1 -- stat -c %Y /blue/note) || fail "The Pod db-1 has no note in a volume that outlives the Pod."
[ "$written" -le "$created" ] || fail "The note is in the correct volume. Now delete the Pod."
echo "The new db-1 has the note that the old one wrote."
