#!/bin/bash
. /opt/lesson/check.sh

can() { kubectl auth can-i --request-timeout=5s -q --as=system:serviceaccount:shop:robot "$@"; }
can list pods -n shop || fail "The robot may not list the Pods of shop."
! can list pods -n default || fail "The robot may also list the Pods of other namespaces."
! can delete pods -n shop || fail "The robot may also delete Pods."
! can get secrets -n shop && ! can list secrets -n shop || fail "The robot may also read Secrets."
echo "The robot may list the Pods of shop, and of no other namespace."
