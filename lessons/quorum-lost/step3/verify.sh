#!/bin/bash
. /opt/lesson/check.sh

made=$(get configmap back -o name --request-timeout=2s 2>/dev/null) || fail "etcd is not responding."
[ -n "$made" ] || fail "etcd is responding again, but the ConfigMap back does not exist."
running=$(store | jq 'map(select(.state == "running")) | length')
[ "$running" = 2 ] || fail "All three members are running, which is more than necessary. Kill one and see what happens."
echo "Two of three members are running, and they have stored the ConfigMap."
