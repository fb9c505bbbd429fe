#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer does not contain a number yet."
stored=$(get configmaps -o name) || fail "The API server is not responding."
lost=$(grep confirmed writes.log | grep -c -v -w -F "$stored")
[ "$(answer)" = "$lost" ] || fail "The number of confirmed writes that are missing is not $(answer)."
echo "Of $(grep -c confirmed writes.log) confirmed writes, $lost are missing."
