#!/bin/bash
. /opt/lesson/check.sh

greeting=$(get configmap settings -o jsonpath='{.data.greeting}')
[ "$greeting" = "good evening" ] || fail "The ConfigMap in the cluster says \"$greeting\"."
[ "$(inside deployment/app -- cat /settings/greeting)" = "good evening" ] || fail "The ConfigMap has changed, and the container shows nothing of it yet."
echo "The ConfigMap and the file in the container say \"good evening\"."
