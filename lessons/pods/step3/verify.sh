#!/bin/bash
. /opt/lesson/check.sh

ended=$(get pod duo -o json | jq '.status.containerStatuses[]? | select(.name == "clock")
  | (.state.terminated // .lastState.terminated).finishedAt // empty | fromdate')
[ -n "$ended" ] || fail "The container clock has not ended yet."
written=$(inside duo -c web -- stat -c %Y /www/note) || fail "The container clock has ended, and no note has survived. Try another folder."
[ "$written" -le "$ended" ] || fail "The note is newer than the last restart. Make clock end once more."
echo "The note in the volume has outlived the container."
