#!/bin/bash
# shellcheck disable=SC2086 # $pair is two words
. /opt/lesson/check.sh

[ -n "$(get networkpolicies -n shop -o name)" ] || fail "The namespace shop has no NetworkPolicy.$(unapplied ingress.yaml from:)"
for pair in 'other/visitor shop/web' 'monitoring/scraper shop/db'; do
  [ "$(./connect $pair)" = fails ] || fail "${pair% *} can still connect to ${pair#* }."
done
for pair in 'shop/web shop/db' 'shop/db shop/web'; do
  [ "$(./connect $pair)" = works ] || fail "Other namespaces are blocked, but ${pair% *} cannot connect to ${pair#* } either."
done
echo "web and db can connect to each other, and other namespaces are blocked."
