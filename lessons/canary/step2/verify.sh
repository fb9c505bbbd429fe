#!/bin/bash
. /opt/lesson/check.sh

ingress=$(get ingress shop-canary -o json)
[ -n "$ingress" ] || fail "There is no Ingress shop-canary."
note() { jq -r --arg key "nginx.ingress.kubernetes.io/$1" '.metadata.annotations[$key] // "not set"' <<<"$ingress"; }
[ "$(note canary)" = true ] || fail "The Ingress shop-canary is not marked as a canary, so it only competes with shop."
[ "$(note canary-weight)" = 20 ] || fail "The canary's weight is $(note canary-weight)."
answers=$(./ask 50 | xargs)
[[ $answers == *canary*stable ]] || fail "50 requests got: ${answers:-no answer}."
echo "50 requests got: $answers."
