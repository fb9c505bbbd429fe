#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get ingress shop -o name)" ] || fail "There is no Ingress shop."
answer=$(./ask 5 | xargs)
[ "$answer" = "5 stable" ] || fail "Five requests got: ${answer:-no answer}."
echo "The host shop.kubelab.localhost leads to the stable version."
