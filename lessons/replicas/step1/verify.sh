#!/bin/bash
. /opt/lesson/check.sh

wanted=$(get deployment web -o jsonpath='{.spec.replicas}')
[ "$wanted" = 2 ] || fail "The Deployment web asks for ${wanted:-no} replicas, and holds its ReplicaSet to that."
count=$(live_pods -l app=web | jq length)
[ "$count" = 2 ] || fail "The Deployment asks for 2 replicas, and there are ${count:-no} Pods."
echo "The Deployment asks for 2 replicas, and has them."
