#!/bin/bash
. /opt/lesson/check.sh

[ -s page ] || fail "The file page is missing or empty."
served=$(curl -s --noproxy '*' --max-time 2 "http://$(cat /var/tmp/web-address):8080") || fail "The web server does not answer."
[ "$(cat page)" = "$served" ] || fail "The file page is not what the web server answers."
echo "The web server answers: $served."
