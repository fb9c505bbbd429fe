#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get networkpolicies -n shop -o name)" ] || fail "The namespace shop has no NetworkPolicy.$(unapplied ingress.yaml from:)"
for pair in 'other/visitor shop/web' 'monitoring/scraper shop/db'; do
  [ "$(./connect $pair)" = fails ] || fail "${pair% *} can still connect to ${pair#* }."
done
[ "$(./connect shop/web shop/db)" = works ] || fail "Other namespaces are blocked, but web cannot connect to db either."
echo "web can connect to db, and other namespaces are blocked."
