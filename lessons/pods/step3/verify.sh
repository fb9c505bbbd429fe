#!/bin/bash
. /opt/lesson/check.sh

ended=$(get pod duo -o json | jq '.status.containerStatuses[]? | select(.name == "clock")
  | (.state.terminated // .lastState.terminated).finishedAt // empty | fromdate')
[ -n "$ended" ] || fail "The container clock has not exited yet."
written=$(inside duo -c web -- stat -c %Y /www/note) || fail "The container clock was restarted, but the note did not survive. Try another directory."
[ "$written" -le "$ended" ] || fail "The note was created after the last restart. Make clock exit once more."
echo "The note in the volume survived the container restart."
