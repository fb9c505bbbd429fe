#!/bin/bash
. /opt/lesson/check.sh

log=$(kubectl logs greeter --request-timeout=5s 2>/dev/null) || fail "The controller is not running."
[[ $log == *" ConfigMap "* ]] || fail "The controller's logs show no watch events for ConfigMaps."
[[ $log == *" Greeting "* ]] || fail "The controller no longer watches the Greetings. It needs both watches."
[[ $log == *"DELETED ConfigMap second"* ]] || fail "The controller is watching ConfigMaps. Now delete the ConfigMap second."
[ -n "$(get configmap second -o name)" ] || fail "The controller saw the deletion, but has not recreated the ConfigMap."
echo "The controller has recreated the deleted ConfigMap."
