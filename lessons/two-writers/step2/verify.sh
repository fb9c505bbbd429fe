#!/bin/bash
. /opt/lesson/check.sh

! grep -q '^[^#]*del(.metadata.resourceVersion)' add-one || fail "add-one still writes without a resourceVersion."
read -r count version 2>/dev/null < /var/tmp/race
[ "$version" = "$(cksum < add-one)" ] || fail "Run ./race to test this version of add-one."
[ "$count" = 9 ] || fail "The result of ./race was $count, not 9. What does add-one do when its write is rejected?"
echo "All 9 increments were counted."
