#!/bin/bash
. /opt/lesson/check.sh

pod=$(get pod db-1 -o json)
uid=$(jq -r .metadata.uid <<<"$pod")
[ "$(jq -r .status.phase <<<"$pod")" = Running ] || fail "The Pod db-1 is not running. kubelab why pod/db-1 explains what it is waiting for."
event_messages "involvedObject.uid=$uid,reason=FailedScheduling" | grep -q unschedulable ||
  fail "This db-1 was never Pending because of a cordoned node. First cordon its node and delete the Pod."
[[ $(get pvc blue-db-1 -o jsonpath='{.metadata.creationTimestamp}') < $(jq -r .metadata.creationTimestamp <<<"$pod") ]] ||
  fail "db-1 has a new volume, so its data is lost. Cordon its node and delete the Pod again, and keep the claim this time."
[ -z "$(get nodes -o jsonpath='{.items[*].spec.unschedulable}')" ] || fail "A node is still cordoned."
echo "db-1 waited for its node and is running on $(jq -r .spec.nodeName <<<"$pod") again."
