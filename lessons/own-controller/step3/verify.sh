#!/bin/bash
. /opt/lesson/check.sh

uid=$(get greeting first -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] || fail "The Greeting first does not exist. Apply greetings.yaml."
matches "any(.metadata.managedFields[]; .operation == \"Apply\" and (.fieldsV1 | tostring | contains(\"$uid\")))" configmap first ||
  fail "The controller has not set the Greeting first as the owner of its ConfigMap. Have you run ./deploy?"
[ -z "$(get greeting second -o name)" ] || fail "The ConfigMaps have owner references. Now delete the Greeting second."
[[ $(kubectl logs greeter --request-timeout=5s) == *"DELETED Greeting second"* ]] ||
  fail "The Greeting second was deleted before this controller started. Apply greetings.yaml, and delete it again."
[ -z "$(get configmap second -o name)" ] || fail "The Greeting second was deleted, but its ConfigMap still exists."
echo "The ConfigMap second was deleted together with its Greeting."
