#!/bin/bash
. /opt/lesson/check.sh

source=$(get deployment app -o jsonpath='{.spec.template.spec.containers[0].env[?(@.name=="GREETING")].valueFrom.configMapKeyRef.name}')
[ "$source" = settings ] || fail "GREETING no longer comes from the ConfigMap settings."
greeting=$(inside deployment/app -- sh -c 'echo "$GREETING"') || fail "No Pod of app is running at the moment."
[ "$greeting" = "good evening" ] || fail "The environment variable in the container is \"$greeting\"."
echo "The environment variable is \"good evening\"."
