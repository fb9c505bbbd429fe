#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get configmap order-4 -o name)" ] || fail "You have not run ./next-morning yet."
[ "$(kubelab saves --json | jq 'map(select(.name == "evening"))[0].revision // 0')" -lt "$(get configmap order-4 -o jsonpath='{.metadata.resourceVersion}')" ] ||
  fail "The snapshot was taken after ./next-morning, so it does not contain the key. $AGAIN"
[ -s answer ] || fail "The file answer does not contain a name yet."
case $(grep -o '[0-9]' answer | sort -u | xargs) in
  "2 4") echo "order-4 would be deleted, and order-2 would lose its change." ;;
  *1* | *3*) fail "The answer includes an order that has not changed since the snapshot." ;;
  *) fail "The answer is missing an order whose resource version is higher than the snapshot's revision." ;;
esac
