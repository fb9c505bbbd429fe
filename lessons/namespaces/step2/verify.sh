#!/bin/bash
. /opt/lesson/check.sh

can() { kubectl auth can-i --request-timeout=5s -q --as=system:serviceaccount:shop:robot "$@"; }
can list pods -n shop || fail "The robot cannot list the Pods in shop."
for namespace in default kube-system; do
  ! can list pods -n $namespace || fail "The robot can also list Pods in the namespace $namespace. Delete the binding that allows it."
done
for request in {delete,deletecollection}' pods' {get,list,watch}' secrets'; do
  # shellcheck disable=SC2086 # a list of words
  ! can $request -n shop || fail "The robot can also $request. Remove that permission."
done
echo "The robot can list Pods in shop, but not in other namespaces."
