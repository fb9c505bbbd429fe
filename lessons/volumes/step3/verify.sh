#!/bin/bash
. /opt/lesson/check.sh

pod=$(get pod db-1 -o json)
uid=$(jq -r .metadata.uid <<<"$pod")
[ "$(jq -r .status.phase <<<"$pod")" = Running ] || fail "The Pod db-1 is not running."
get events --field-selector "involvedObject.uid=$uid,reason=FailedScheduling" -o jsonpath='{.items[*].message}' | grep -q unschedulable ||
  fail "This db-1 was never Pending because of a cordoned node. First cordon its node and delete the Pod."
[ -z "$(get nodes -o jsonpath='{.items[*].spec.unschedulable}')" ] || fail "A node is still cordoned."
echo "db-1 waited for its node and is running on $(jq -r .spec.nodeName <<<"$pod") again."
