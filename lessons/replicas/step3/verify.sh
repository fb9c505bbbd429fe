#!/bin/bash
. /opt/lesson/check.sh

[ -z "$(get deployment web -o name)" ] || fail "The Deployment web is still there, and makes a new ReplicaSet whenever it has none."
[ -z "$(get replicasets -o name)" ] || fail "The Deployment is gone, but its ReplicaSet is still there."
count=$(live_pods -l app=web | jq 'map(select(.metadata.ownerReferences == null)) | length')
[ "${count:-0}" -ge 2 ] || fail "The Pods went with their owner. Apply web.yaml, and try again."
echo "The Pods run on, and nobody would replace them."
