#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer has no word yet."
grep -q -i -w "$(cat /var/tmp/visitor)" answer || fail "No change of the door names \"$(head -n 1 answer)\"."
echo "The watch has sent the change that no list shows any more."
