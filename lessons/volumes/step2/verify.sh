#!/bin/bash
. /opt/lesson/check.sh

is_first() { grep -q "$1" /var/tmp/first-claims; }
uid=$(get pvc blue-db-0 -o jsonpath='{.metadata.uid}')
[ -n "$uid" ] && is_first "$uid" || fail "db-0 has lost its claim. $AGAIN"
read -r uid deleted < <(get pvc blue-db-1 -o jsonpath='{.metadata.uid} {.metadata.deletionTimestamp}')
[ -n "$uid" ] || fail "There is no claim for db-1. Does the StatefulSet specify two replicas?"
[ -z "$deleted" ] || fail "The claim blue-db-1 is Terminating, and will be deleted when no Pod uses it."
! is_first "$uid" || fail "db-1 still has its original claim."
[ "$(get pod db-1 -o jsonpath='{.status.phase}')" = Running ] || fail "There is a new claim, but db-1 is not running yet."
echo "db-1 is running with a new claim, and db-0 has kept its claim."
