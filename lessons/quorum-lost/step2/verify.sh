#!/bin/bash
. /opt/lesson/check.sh

[ -s page ] || fail "The file page is missing or empty."
served=$(curl -s --noproxy '*' --max-time 2 "http://$(cat /var/tmp/web-address):8080") || fail "The web server is not responding."
[ "$(cat page)" = "$served" ] || fail "The file page does not match the web server's response."
echo "The web server responds: $served."
