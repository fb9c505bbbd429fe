#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get pod greeter -o name)" ] || fail "The controller is not running: the Pod greeter does not exist."
greetings=$(get greetings -o json | jq -r '.items[] | "\(.metadata.name) \(.spec.who)"')
[ "$(wc -l <<<"$greetings")" -ge 2 ] || fail "Greetings are missing. Apply greetings.yaml."
while read -r name who; do
  text=$(get configmap "$name" -o jsonpath='{.data.text}')
  [ "$text" = "Hello, $who!" ] || fail "The ConfigMap $name contains \"$text\", but it should contain \"Hello, $who!\"."
  # The controller uses server-side apply, which records the fields that it has set.
  matches 'any(.metadata.managedFields[]; .operation == "Apply" and .fieldsV1."f:data"."f:text")' configmap "$name" ||
    fail "The ConfigMap $name was edited by hand. Change controller.mjs, and run ./deploy."
done <<<"$greetings"
echo "Each Greeting has its ConfigMap."
