#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get httproutes -o name)" ] || fail "There is no HTTPRoute.$(unapplied route.yaml /api)"
answer=$(./ask gateway 5 | xargs)
[ "$answer" = "5 shop-v1" ] || fail "The Gateway's responses to five requests for /: ${answer:-none}."
answer=$(./ask gateway 5 /api | xargs)
[ "$answer" = "5 api" ] || fail "The Gateway's responses to five requests for /api: ${answer:-none}."
matches '["", "/api"] - [.items[].spec.rules[].matches[]?.path | select(.type == "PathPrefix").value | rtrimstr("/")] == []' httproutes ||
  fail "The Ingress also routes the paths below / and /api. Both rules need the type PathPrefix."
[ -z "$(get ingress shop -o name)" ] || fail "The Gateway routes both paths, but the Ingress still exists."
echo "The Gateway routes both paths, and the Ingress is deleted."
