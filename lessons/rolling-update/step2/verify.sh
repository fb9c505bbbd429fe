#!/bin/bash
. /opt/lesson/check.sh

port=$(get deployment web -o jsonpath='{.spec.template.spec.containers[0].env[?(@.name=="PORT")].value}')
[ "$port" = 9090 ] || fail "Version 3 has not been rolled out."
number=$(answer_number) || fail "The file answer does not contain a number yet."
ready=$(get replicasets -o json | jq '[.items[] | select(any(.spec.template.spec.containers[0].env[]; .value == "2")) | .status.readyReplicas] | add')
[ "$number" = "$ready" ] || fail "The ReplicaSet of version 2 does not have $number ready Pods."
echo "$ready Pods are still serving version 2."
