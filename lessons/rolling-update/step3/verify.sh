#!/bin/bash
. /opt/lesson/check.sh

version=$(get deployment web -o jsonpath='{.spec.template.spec.containers[0].env[?(@.name=="VERSION")].value}')
[ "$version" != 2 ] || fail "The template has version 2. Unless you specify a revision, undo rolls back to the previous one."
[ "$version" = 1 ] || fail "The Deployment's template has version ${version:-none}."
rolled_out web || fail "The template has version 1, but not all of its Pods are ready."
echo "All Pods are running version 1 again."
