#!/bin/bash
. /opt/lesson/check.sh

grep -qs confirmed writes.log || fail "writes.log contains no confirmed write. Go back to the previous step."
number=$(answer_number) || fail "The file answer does not contain a number yet."
stored=$(get configmaps -o name) || fail "The API server is not responding."
lost=$(grep confirmed writes.log | grep -c -v -w -F "$stored")
[ "$number" = "$lost" ] || fail "The number of confirmed writes that are missing is not $number."
echo "Of $(grep -c confirmed writes.log) confirmed writes, $lost are missing."
