#!/bin/bash
. /opt/lesson/check.sh

[ -z "$(get deployment web -o name)" ] || fail "The Deployment web still exists, and it recreates its ReplicaSet whenever that is missing."
[ -z "$(get replicasets -o name)" ] || fail "The Deployment was deleted, but its ReplicaSet still exists."
count=$(live_pods | jq 'map(select(.metadata.ownerReferences == null and .metadata.generateName != null)) | length')
[ "${count:-0}" -ge 3 ] || fail "Only ${count:-0} of the three Pods are left. Apply web.yaml and try again."
echo "The Pods are still running, and no controller manages them."
