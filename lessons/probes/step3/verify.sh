#!/bin/bash
. /opt/lesson/check.sh

pod=$(get pod slow -o json)
[ -n "$pod" ] || fail "There is no Pod slow."
has() { jq -e "$1" <<<"$pod" >/dev/null; }
has '.spec.containers[0].livenessProbe | .periodSeconds == 1 and .failureThreshold == 2 and (.initialDelaySeconds // 0) == 0' ||
  fail "The liveness probe of slow is gone, or less strict than it was."
has '.spec.containers[0].startupProbe' || fail "The Pod slow has no startup probe.$(unapplied slow.yaml startupProbe)"
has '(.status.containerStatuses[0].restartCount // 0) == 0' || fail "The container was restarted: the startup probe gives up too early."
has '.status.containerStatuses[0].started' || fail "The startup probe has not succeeded yet."
echo "The Pod slow has started without a restart."
