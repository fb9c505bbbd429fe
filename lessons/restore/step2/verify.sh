#!/bin/bash
. /opt/lesson/check.sh

uid=$(get secret shop-key -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] || fail "The Secret shop-key does not exist."
[ "$uid" = "$(cat /var/tmp/key-uid)" ] || fail "The Secret shop-key is a new one, not the one from the snapshot."
items=$(get configmap order-1 order-2 order-3 order-4 -o json | jq -r '[.items[].data.item] | join(", ")')
[ "$items" = "kettle, two cups, spoon, teapot" ] || fail "The key is restored, but the orders are: $items. Restore order-2 and order-4 from your export. If you have none, run ./next-morning again, and export them before you restore."
[ "$(get deployment shop -o jsonpath='{.status.readyReplicas}')" = 1 ] || fail "The shop is not running yet."
# ./next-morning creates this Pod after the orders, and before it deletes the shop.
[ -z "$(get pod latecomer -o name)" ] || fail "./next-morning was run after the restore, and it deletes the shop again. Export the orders, and then restore the snapshot."
echo "The shop is running with its key, and no order was lost."
