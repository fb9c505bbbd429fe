#!/bin/bash
. /opt/lesson/check.sh

ingress=$(get ingress shop-canary -o json)
[ -n "$ingress" ] || fail "The Ingress shop-canary does not exist."
note() { jq -r --arg key "nginx.ingress.kubernetes.io/$1" '.metadata.annotations[$key] // "not set"' <<<"$ingress"; }
[ "$(note canary)" = true ] || fail "The Ingress shop-canary is not marked as a canary, so it conflicts with shop."
total=$(note canary-weight-total)
[ "$(note canary-weight)" = "$(jq -n "${total/not set/100} / 5")" ] || fail "The canary's weight is $(note canary-weight), which is not one in five requests."
answers=$(./ask 50 | xargs)
[[ $answers == *canary*stable ]] || fail "Responses to 50 requests: ${answers:-none}."
echo "Responses to 50 requests: $answers."
