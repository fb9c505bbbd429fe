#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get pod duo -o name)" ] || fail "There is no Pod duo."
text=$(inside duo -c clock -- cat /tmp/hello.txt) || fail "The container clock has no file /tmp/hello.txt."
[ "$text" = "hello from web" ] || fail "/tmp/hello.txt in clock is not what web serves."
echo "The container clock has fetched the file from web."
