#!/bin/bash
. /opt/lesson/check.sh

testers=$(./ask 10 'X-Tester: always' | xargs)
[ "$testers" = "10 canary" ] || fail "10 requests of testers got: ${testers:-no answer}."
weight=$(get ingress shop-canary -o jsonpath='{.metadata.annotations.nginx\.ingress\.kubernetes\.io/canary-weight}')
[ "${weight:-0}" = 0 ] || fail "Testers get the canary, but so do $weight of 100 customers."
customers=$(./ask 20 | xargs)
[ "$customers" = "20 stable" ] || fail "20 requests of customers got: ${customers:-no answer}."
echo "Testers get the canary, and customers the stable version."
