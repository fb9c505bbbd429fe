#!/bin/bash
. /opt/lesson/check.sh

pod=$(get pod db-1 -o json)
uid=$(jq -r .metadata.uid <<<"$pod")
[ "$(jq -r .status.phase <<<"$pod")" = Running ] || fail "The Pod db-1 does not run."
get events --field-selector "involvedObject.uid=$uid,reason=FailedScheduling" -o jsonpath='{.items[*].message}' | grep -q unschedulable ||
  fail "This db-1 has never waited for a cordoned node. Cordon its node and delete it first."
[ -z "$(get nodes -o jsonpath='{.items[*].spec.unschedulable}')" ] || fail "A node is still cordoned."
echo "db-1 has waited for its node, and runs on $(jq -r .spec.nodeName <<<"$pod") again."
