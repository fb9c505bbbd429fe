#!/bin/bash
. /opt/lesson/check.sh

uid=$(get greeting first -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] || fail "The Greeting first does not exist. Apply greetings.yaml."
[ "$(get configmap first -o jsonpath='{.metadata.ownerReferences[0].uid}')" = "$uid" ] || fail "The ConfigMap first has no owner reference to its Greeting."
[ -z "$(get greeting second -o name)" ] || fail "The ConfigMaps have owner references. Now delete the Greeting second."
[ -z "$(get configmap second -o name)" ] || fail "The Greeting second was deleted, but its ConfigMap still exists."
echo "The ConfigMap second was deleted together with its Greeting."
