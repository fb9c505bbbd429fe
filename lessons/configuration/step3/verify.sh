#!/bin/bash
. /opt/lesson/check.sh

password=$(get secret database -o jsonpath='{.data.password}' | base64 -d)
[ -n "$password" ] || fail "The Secret database has no key named password."
[[ $(get deployment app -o jsonpath='{.spec}') != *"$password"* ]] || fail "The password appears in the Deployment in plain text."
rolled_out app || fail "The new Pod of app is not ready yet. If that does not change, run kubelab why deployment/app."
seen=$(inside deployment/app -- sh -c 'echo "$PASSWORD"') || fail "No Pod of app is running at the moment."
[ -n "$seen" ] || fail "The container has no environment variable PASSWORD."
[ "$seen" = "$password" ] || fail "PASSWORD in the container does not match the password in the Secret."
matches '.spec.template.spec.containers[0] | any((.env[]? | select(.name == "PASSWORD").valueFrom.secretKeyRef), .envFrom[]?.secretRef; . != null)' deployment app ||
  fail "PASSWORD has the right value, but it does not come from a Secret."
echo "The container has the password, and the Deployment only references the Secret."
