#!/bin/bash
. /opt/lesson/check.sh

class=$(get gateway shop -o jsonpath='{.spec.gatewayClassName}')
[ -n "$class" ] || fail "The Gateway shop does not exist.$(unapplied gateway.yaml 'Name: kubelab')"
[ -n "$(get gatewayclass "$class" -o name)" ] || fail "The Gateway's class, $class, does not exist.$(unapplied gateway.yaml 'Name: kubelab')"
matches 'any(.status.conditions[]?; .type == "Programmed" and .status == "True")' gateway shop ||
  fail "The Gateway is not programmed yet. If that does not change, run kubelab why gateway/shop."
answer=$(./ask gateway 1 | xargs)
[[ $answer == 1* && $answer != *'no response' ]] || fail "A request to port 80 of the Gateway failed: ${answer#1 }."
echo "The Gateway responds at $(get gateway shop -o jsonpath='{.status.addresses[0].value}')."
