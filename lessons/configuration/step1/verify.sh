#!/bin/bash
. /opt/lesson/check.sh

greeting=$(get configmap settings -o jsonpath='{.data.greeting}')
[ "$greeting" = "good evening" ] || fail "The ConfigMap in the cluster contains \"$greeting\"."
[ "$(inside deployment/app -- cat /settings/greeting)" = "good evening" ] || fail "The ConfigMap has changed, but the container does not see the change yet."
[ "$(inside deployment/app -- sh -c 'echo "$GREETING"')" != "good evening" ] ||
  fail "The container was started after the change. Change the greeting back, delete the Pod, and try again without a restart."
echo "Both the ConfigMap and the file in the container contain \"good evening\"."
