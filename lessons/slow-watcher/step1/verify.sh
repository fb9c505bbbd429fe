#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer does not contain a word yet."
grep -q -i -w "$(cat /var/tmp/visitor)" answer || fail "No change to door mentions \"$(head -n 1 answer)\"."
echo "The watch returned a change that a list no longer shows."
