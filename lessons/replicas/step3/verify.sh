#!/bin/bash
. /opt/lesson/check.sh

[ -z "$(get deployment web -o name)" ] || fail "The Deployment web still exists, and it recreates its ReplicaSet whenever that is missing."
[ -z "$(get replicasets -o name)" ] || fail "The Deployment was deleted, but its ReplicaSet still exists."
count=$(live_pods -l app=web | jq 'map(select(.metadata.ownerReferences == null)) | length')
[ "${count:-0}" -ge 2 ] || fail "The Pods were deleted with their owner. Apply web.yaml and try again."
echo "The Pods are still running, and no controller manages them."
