#!/bin/bash
. /opt/lesson/check.sh

read -r phase node < <(get pod first -o jsonpath='{.status.phase} {.spec.nodeName}')
[ -n "$phase" ] || fail "The Pod first does not exist. Apply first.yaml."
[ -n "$node" ] || fail "The Pod first is not assigned to a node."
[ "$node" = node01 ] || fail "The Pod first is bound to $node, not to node01. A Binding is permanent, so recreate the Pod with kubectl replace --force -f first.yaml."
matches '.spec.schedulerName == "mine" and all(.metadata.managedFields[]; .fieldsV1."f:spec"."f:nodeName" == null)' pod first ||
  fail "The Pod first got its node without your Binding. Recreate it with schedulerName: mine and without a nodeName, and then bind it."
[ "$phase" = Running ] || fail "The Pod first is bound to node01, but is not running yet."
echo "The kubelet on node01 has found the Pod and is running it."
