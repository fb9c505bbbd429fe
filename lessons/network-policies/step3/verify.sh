#!/bin/bash
# shellcheck disable=SC2086 # $pair is two words
. /opt/lesson/check.sh

[ "$(./connect monitoring/scraper shop/web)" = works ] || fail "monitoring/scraper cannot connect to web."
for pair in 'monitoring/debug shop/web' 'monitoring/scraper shop/db' 'other/visitor shop/web'; do
  [ "$(./connect $pair)" = fails ] || fail "scraper can connect to web, but ${pair% *} can also connect to ${pair#* }."
done
[ "$(./connect shop/web http://db)" = works ] || fail "web can no longer request http://db."
echo "scraper can connect to web, and the other clients are still blocked."
