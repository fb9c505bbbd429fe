#!/bin/bash
. /opt/lesson/check.sh

is_first() { grep -q "$1" /var/tmp/first-claims; }
uid=$(get pvc blue-db-0 -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] && is_first "$uid" || fail "db-0 has lost its claim. \"Again\" on the page, or \"kubelab learn again\", begins the lesson anew."
read -r uid deleted < <(get pvc blue-db-1 -o jsonpath='{.metadata.uid} {.metadata.deletionTimestamp}')
[ -n "$uid" ] || fail "There is no claim for db-1. Does the StatefulSet ask for two replicas?"
[ -z "$deleted" ] || fail "The claim blue-db-1 is being deleted, and waits until no Pod uses it."
! is_first "$uid" || fail "db-1 still has its first claim."
[ "$(get pod db-1 -o jsonpath='{.status.phase}')" = Running ] || fail "There is a new claim, but db-1 does not run yet."
echo "db-1 runs with a new claim, and db-0 has kept its own."
