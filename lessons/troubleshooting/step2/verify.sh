#!/bin/bash
. /opt/lesson/check.sh

inside client -- wget -q -T 3 -O - http://api | grep -qE '^(No prices|Tea costs)' ||
  fail "The Pod client gets no response from http://api."
echo "The request reaches the server."
