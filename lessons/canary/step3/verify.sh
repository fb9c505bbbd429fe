#!/bin/bash
. /opt/lesson/check.sh

testers=$(./ask 10 'X-Tester: always' | xargs)
[ "$testers" = "10 canary" ] || fail "Responses to 10 requests from testers: ${testers:-none}."
weight=$(get ingress shop-canary -o jsonpath='{.metadata.annotations.nginx\.ingress\.kubernetes\.io/canary-weight}')
[ "${weight:-0}" = 0 ] || fail "Testers reach the canary, but with a weight of $weight, so do some customers."
customers=$(./ask 20 | xargs)
[ "$customers" = "20 stable" ] || fail "Responses to 20 requests from customers: ${customers:-none}."
echo "Testers reach the canary, and customers reach the stable version."
