#!/bin/bash
. /opt/lesson/check.sh

phase=$(get pod duo -o jsonpath='{.status.phase}')
[ -n "$phase" ] || fail "There is no Pod duo."
[ "$phase" = Running ] || fail "The Pod duo is there, but its containers do not run yet."
if ! text=$(inside duo -c clock -- cat /tmp/hello.txt); then
  ! inside duo -c web -- test -e /tmp/hello.txt || fail "/tmp/hello.txt is in web, and not in clock. Name the container with -c."
  fail "The container clock has no file /tmp/hello.txt."
fi
[ "$text" = "hello from web" ] || fail "/tmp/hello.txt in clock is not what web serves."
echo "The container clock has fetched the file from web."
