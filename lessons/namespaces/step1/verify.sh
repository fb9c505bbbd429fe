#!/bin/bash
. /opt/lesson/check.sh

hard=$(get quota -n shop -o json | jq -r '[.items[].spec.hard | .pods // ."count/pods" // empty | tonumber] | min // empty')
[ -n "$hard" ] || fail "The namespace shop has no quota for Pods."
[ "$hard" = 2 ] || fail "The quota allows $hard Pods, not 2."
[ "$(get deployment web -n shop -o jsonpath='{.spec.replicas}')" = 3 ] || fail "The namespace shop has no Deployment web with 3 replicas."
count=$(live_pods -n shop | jq length)
[ "$count" -le 2 ] || fail "There are $count Pods, which were created before the quota. Delete one."
[ "$count" = 2 ] || fail "The number of Pods is $count so far."
echo "The Deployment specifies 3 replicas and has 2 Pods."
