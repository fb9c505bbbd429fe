#!/bin/bash
. /opt/lesson/check.sh

wanted=$(get deployment web -o jsonpath='{.spec.replicas}')
[ "$wanted" = 2 ] || fail "The Deployment web specifies ${wanted:-no} replicas, and scales its ReplicaSet to match."
count=$(live_pods -l app=web | jq length)
[ "$count" = 2 ] || fail "The Deployment specifies 2 replicas, but there are ${count:-no} Pods."
echo "The Deployment specifies 2 replicas and has 2 Pods."
