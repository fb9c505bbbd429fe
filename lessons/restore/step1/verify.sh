#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get configmap order-4 -o name)" ] || fail "The next morning has not come yet."
[ -s answer ] || fail "The file answer has no name yet."
case $(grep -o '[0-9]' answer | sort -u | xargs) in
  "2 4") echo "The order 4 would vanish, and the order 2 would lose its change." ;;
  *1* | *3*) fail "The answer names an order that has not changed since the snapshot." ;;
  *) fail "The answer lacks an order whose version is higher than the snapshot's revision." ;;
esac
