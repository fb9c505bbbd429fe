#!/bin/bash
. /opt/lesson/check.sh

uid=$(get secret shop-key -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] || fail "The Secret shop-key does not exist."
[ "$uid" = "$(cat /var/tmp/key-uid)" ] || fail "The Secret shop-key is a new one, not the one from the snapshot."
items=$(get configmap order-1 order-2 order-3 order-4 -o json | jq -r '[.items[].data.item] | join(", ")')
[ "$items" = "kettle, two cups, spoon, teapot" ] || fail "The key is restored, but the orders are: $items."
[ "$(get deployment shop -o jsonpath='{.status.readyReplicas}')" = 1 ] || fail "The shop is not running yet."
echo "The shop is running with its key, and no order was lost."
