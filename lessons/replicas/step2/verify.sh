#!/bin/bash
. /opt/lesson/check.sh

pods=$(live_pods)
free=$(jq -r 'map(select(.metadata.ownerReferences == null and .metadata.generateName != null).metadata.name) | join(" and ")' <<<"$pods")
[ -n "$free" ] || fail "All Pods of web still belong to the ReplicaSet, because they match its selector."
[[ $free != *" and "* ]] || fail "The ReplicaSet has released $free. Keep one of them, and delete the rest."
owned=$(jq 'map(select(.metadata.ownerReferences != null)) | length' <<<"$pods")
[ "$owned" = 2 ] || fail "$free has no owner, but the ReplicaSet has $owned Pods instead of 2."
echo "$free is running without an owner, and the ReplicaSet has 2 Pods again."
