#!/bin/bash
. /opt/lesson/check.sh

ended=$(get pod duo -o json | jq '.status.containerStatuses[]? | select(.name == "clock")
  | (.state.terminated // .lastState.terminated).finishedAt // empty | fromdate')
[ -n "$ended" ] || fail "The container clock has not exited yet."
# The containers of a Pod also share /dev/shm.
written=$(inside duo -c web -- find /www /dev/shm -name note -exec stat -c %Y {} + | sort -n | head -n 1)
[ -n "$written" ] || fail "The container clock was restarted, but no file named note survived. Try another directory."
[ "$written" -le "$ended" ] || fail "The note was created after the last restart. Make clock exit once more."
echo "The note in the volume survived the container restart."
