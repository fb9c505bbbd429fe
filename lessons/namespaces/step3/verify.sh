#!/bin/bash
. /opt/lesson/check.sh

can() { kubectl auth can-i --request-timeout=5s -q --as=system:serviceaccount:shop:robot -n shop "$@"; }
! can patch deployments/web && ! can update deployments/web || fail "The robot may change the whole Deployment. Take that permission away."
can get deployments/web || fail "The robot may not read the Deployment."
can patch deployments/web --subresource=scale || fail "The robot may not patch the Deployment's scale."
[ "$(get deployment web -n shop -o jsonpath='{.spec.replicas}')" = 1 ] || fail "The permissions are right. Now let the robot scale to 1."
echo "The robot has scaled the Deployment, and can change nothing else in it."
