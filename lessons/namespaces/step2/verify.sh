#!/bin/bash
. /opt/lesson/check.sh

can() { kubectl auth can-i --request-timeout=5s -q --as=system:serviceaccount:shop:robot "$@"; }
can list pods -n shop || fail "The robot cannot list the Pods in shop."
! can list pods -n default || fail "The robot can also list Pods in other namespaces."
! can delete pods -n shop || fail "The robot can also delete Pods."
! can get secrets -n shop && ! can list secrets -n shop || fail "The robot can also read Secrets."
echo "The robot can list Pods in shop, but not in other namespaces."
