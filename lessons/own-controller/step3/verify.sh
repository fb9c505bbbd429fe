#!/bin/bash
. /opt/lesson/check.sh

uid=$(get greeting first -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] || fail "The Greeting first is gone. Apply greetings.yaml."
[ "$(get configmap first -o jsonpath='{.metadata.ownerReferences[0].uid}')" = "$uid" ] || fail "The ConfigMap first does not name its Greeting as its owner."
[ -z "$(get greeting second -o name)" ] || fail "The ConfigMaps name their owners. Now delete the Greeting second."
[ -z "$(get configmap second -o name)" ] || fail "The Greeting second is gone, and its ConfigMap is still there."
echo "The ConfigMap second has gone with its Greeting."
