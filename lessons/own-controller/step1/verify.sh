#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get pod greeter -o name)" ] || fail "The controller does not run: there is no Pod greeter."
greetings=$(get greetings -o json | jq -r '.items[] | "\(.metadata.name) \(.spec.who)"')
[ "$(wc -l <<<"$greetings")" -ge 2 ] || fail "Greetings are missing. Apply greetings.yaml."
while read -r name who; do
  text=$(get configmap "$name" -o jsonpath='{.data.text}')
  [ "$text" = "Hello, $who!" ] || fail "The ConfigMap $name says \"$text\", and should say \"Hello, $who!\"."
done <<<"$greetings"
echo "Each Greeting has its ConfigMap."
