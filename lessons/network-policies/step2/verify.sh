#!/bin/bash
. /opt/lesson/check.sh

[ "$(./connect shop/web other/visitor)" = fails ] || fail "web can still connect to other/visitor."
[ "$(./connect shop/web shop/db)" = works ] || fail "web cannot connect to the IP address of db."
[ "$(./connect shop/web http://db)" = works ] || fail "web can connect to the IP address of db, but cannot resolve its name over UDP."
dns=$(get service kube-dns -n kube-system -o jsonpath='{.spec.clusterIP}')
inside -n shop web -- timeout 5 node -e "require('net').connect(53, '$dns', () => process.exit())" ||
  fail "DNS works over UDP, but not over TCP, which large responses need."
[ "$(./connect shop/db other/visitor)" = fails ] || fail "db can still connect to other/visitor. The policy must select all Pods in shop."
echo "web can request http://db, and cannot connect to other/visitor."
