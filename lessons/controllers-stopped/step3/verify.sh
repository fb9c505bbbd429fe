#!/bin/bash
. /opt/lesson/check.sh

[ "$(get deployment web -o jsonpath='{.spec.replicas}')" = 4 ] || fail "The Deployment does not ask for 4 replicas."
pods=$(live_pods -l app=web)
[ "$(jq length <<<"$pods")" = 4 ] || fail "The fourth Pod has not been created. Do the controllers run?"
waiting=$(jq -r 'map(select(.spec.nodeName == null))[0].metadata.name // empty' <<<"$pods")
[ -n "$waiting" ] || fail "All four Pods have a node."
[ "$(member_state scheduler-1)" != running ] || fail "The scheduler runs, and is about to place $waiting."
echo "$waiting exists, and waits for a node."
