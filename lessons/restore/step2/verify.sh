#!/bin/bash
. /opt/lesson/check.sh

uid=$(get secret shop-key -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] || fail "There is no Secret shop-key."
[ "$uid" = "$(cat /var/tmp/key-uid)" ] || fail "The Secret shop-key is a new one, and not the one from the snapshot."
items=$(get configmap order-1 order-2 order-3 order-4 -o json | jq -r '[.items[].data.item] | join(", ")')
[ "$items" = "kettle, two cups, spoon, teapot" ] || fail "The key is back, but the orders are: $items."
[ "$(get deployment shop -o jsonpath='{.status.readyReplicas}')" = 1 ] || fail "The shop does not run yet."
echo "The shop runs with its key, and no order is lost."
