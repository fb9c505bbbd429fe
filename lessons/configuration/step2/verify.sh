#!/bin/bash
. /opt/lesson/check.sh

matches '.spec.template.spec.containers[0] | all(.env[]?; .name != "GREETING" or .value == null) and
  any(.env[]?.valueFrom.configMapKeyRef, .envFrom[]?.configMapRef; .name == "settings")' deployment app ||
  fail "GREETING no longer comes from the ConfigMap settings. Restore it with kubectl replace -f app.yaml."
greeting=$(inside deployment/app -- sh -c 'echo "$GREETING"') || fail "No Pod of app is running at the moment."
[ "$greeting" = "good evening" ] || fail "The environment variable in the container is \"$greeting\"."
echo "The environment variable is \"good evening\"."
