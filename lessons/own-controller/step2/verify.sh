#!/bin/bash
. /opt/lesson/check.sh

log=$(kubectl logs greeter --request-timeout=5s 2>/dev/null) || fail "The controller does not run."
[[ $log == *" ConfigMap "* ]] || fail "The controller's log shows that it hears nothing of ConfigMaps."
[[ $log == *"DELETED ConfigMap second"* ]] || fail "The controller hears of ConfigMaps. Now delete the ConfigMap second."
[ -n "$(get configmap second -o name)" ] || fail "The controller has heard of the deletion, and has not put the ConfigMap back."
echo "The controller has put the deleted ConfigMap back."
