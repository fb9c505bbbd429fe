#!/bin/bash
. /opt/lesson/check.sh

pod=$(get pod slow -o json)
[ -n "$pod" ] || fail "The Pod slow does not exist."
has() { jq -e "$1" <<<"$pod" >/dev/null; }
has '.spec.containers[0].livenessProbe | .periodSeconds == 1 and .failureThreshold == 2 and .timeoutSeconds == 1 and .httpGet and (.initialDelaySeconds // 0) == 0' ||
  fail "The liveness probe of slow was removed or relaxed."
has '.spec.containers[0].startupProbe' || fail "The Pod slow has no startup probe.$(unapplied slow.yaml startupProbe)"
has '(.status.containerStatuses[0].restartCount // 0) == 0' || fail "The container was restarted. The startup probe must request the page, and allow more than eight seconds. Then recreate the Pod."
has '.status.containerStatuses[0].started' || fail "The startup probe has not succeeded yet."
inside slow -- timeout 2 wget -q -O /dev/null http://localhost:8080 || fail "The startup probe succeeded before the server was listening. Make it request the page."
echo "The Pod slow has started without a restart."
