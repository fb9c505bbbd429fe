#!/bin/bash
. /opt/lesson/check.sh

if ! grep -qsiw "$(cat /var/tmp/visitor)" answer; then
  [[ $(./changes-since "$(cat /var/tmp/first-version)") != ERROR* ]] ||
    fail "The API server no longer has the changes that you missed, for example because it was restarted. $AGAIN"
  [ -s answer ] || fail "The file answer does not contain a word yet."
  fail "No change to door mentions \"$(head -n 1 answer)\"."
fi
echo "The watch returned a change that a list no longer shows."
