#!/bin/bash
. /opt/lesson/check.sh

[ "$(get deployment web -o jsonpath='{.spec.replicas}')" = 4 ] || fail "The Deployment does not specify 4 replicas."
pods=$(live_pods -l app=web)
[ "$(jq length <<<"$pods")" = 4 ] || fail "The fourth Pod has not been created. Are the controllers running?"
waiting=$(jq -r 'map(select(.spec.nodeName == null))[0].metadata.name // empty' <<<"$pods")
[ -n "$waiting" ] || fail "All four Pods are assigned to a node. Stop the component that assigns them, and then delete one Pod."
[ "$(member_state scheduler-1)" != running ] || fail "$waiting is not assigned to a node, but no component is stopped."
echo "$waiting exists and is waiting to be scheduled."
