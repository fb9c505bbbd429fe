#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get ingress shop -o name)" ] || fail "The Ingress shop does not exist."
answer=$(./ask 5 | xargs)
[ "$answer" = "5 stable" ] || fail "Responses to five requests: ${answer:-none}."
matches 'any(.spec.rules[]?; .host == "shop.kubelab.localhost" and any(.http.paths[]; .pathType != "Exact"))' ingress shop ||
  fail "The Ingress needs a rule for all paths of this one host. Delete it, and create it again with a rule that starts with shop.kubelab.localhost/*."
echo "The host shop.kubelab.localhost is routed to the stable version."
