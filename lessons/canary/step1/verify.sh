#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get ingress shop -o name)" ] || fail "The Ingress shop does not exist."
answer=$(./ask 5 | xargs)
[ "$answer" = "5 stable" ] || fail "Responses to five requests: ${answer:-none}."
echo "The host shop.kubelab.localhost is routed to the stable version."
