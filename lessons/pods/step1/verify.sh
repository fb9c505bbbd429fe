#!/bin/bash
. /opt/lesson/check.sh

phase=$(get pod duo -o jsonpath='{.status.phase}')
[ -n "$phase" ] || fail "The Pod duo does not exist."
[ "$phase" = Running ] || fail "The Pod duo exists, but its containers are not running yet."
if ! text=$(inside duo -c clock -- cat /tmp/hello.txt); then
  ! inside duo -c web -- test -e /tmp/hello.txt || fail "/tmp/hello.txt is in web, not in clock. Select the container with -c."
  fail "The container clock has no file /tmp/hello.txt."
fi
[ -n "$text" ] || fail "/tmp/hello.txt in clock is empty, so the download failed. Check the host and the port in the URL."
[ "$text" = "hello from web" ] || fail "/tmp/hello.txt in clock does not match the file that web serves."
echo "The container clock has downloaded the file from web."
