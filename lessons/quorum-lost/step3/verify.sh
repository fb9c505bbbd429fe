#!/bin/bash
. /opt/lesson/check.sh

made=$(get configmap back -o name --request-timeout=2s 2>/dev/null) || fail "The store does not answer."
[ -n "$made" ] || fail "The store answers again, and there is no ConfigMap back."
running=$(store | jq 'map(select(.state == "running")) | length')
[ "$running" = 2 ] || fail "All three members run. Fewer are enough: kill one, and see."
echo "Two of three members run, and have stored the ConfigMap."
