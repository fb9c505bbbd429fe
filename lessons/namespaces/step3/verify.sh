#!/bin/bash
. /opt/lesson/check.sh

can() { kubectl auth can-i --request-timeout=5s -q --as=system:serviceaccount:shop:robot -n shop "$@"; }
! can patch deployments/web && ! can update deployments/web || fail "The robot can modify the whole Deployment. Remove that permission."
can get deployments/web || fail "The robot cannot read the Deployment."
can patch deployments/web --subresource=scale || fail "The robot cannot patch the Deployment's scale subresource."
[ "$(get deployment web -n shop -o jsonpath='{.spec.replicas}')" = 1 ] || fail "The permissions are correct. Now scale the Deployment to 1 as the robot."
echo "The robot has scaled the Deployment and cannot change anything else in it."
