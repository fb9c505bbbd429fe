#!/bin/bash
. /opt/lesson/check.sh

percent=$(get httproutes -o json | jq '[.items[].spec.rules[].backendRefs // [] | select(any(.name == "shop-v1") and any(.name == "shop-v2"))][0] // empty |
  100 * (map(select(.name == "shop-v2").weight) | add) / ([(map(.weight) | add), 1] | max) | round')
[ -n "$percent" ] || fail "No rule has both shop-v1 and shop-v2 as its backends."
[ "$percent" = 25 ] || fail "With these weights, shop-v2 receives $percent% of the requests."
answer=$(./ask gateway 5 /api | xargs)
[ "$answer" = "5 api" ] || fail "Responses to five requests for /api: ${answer:-none}."
answers=$(./ask gateway 60 | xargs)
[[ $answers =~ ^[0-9]+\ shop-v1\ [0-9]+\ shop-v2$ ]] || fail "Responses to 60 requests: ${answers:-none}."
echo "Responses to 60 requests: $answers."
