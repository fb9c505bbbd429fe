#!/bin/bash
. /opt/lesson/check.sh

password=$(get secret database -o jsonpath='{.data.password}' | base64 -d)
[ -n "$password" ] || fail "The Secret database has no password."
[[ $(get deployment app -o jsonpath='{.spec}') != *"$password"* ]] || fail "The password stands in the Deployment, in plain text."
seen=$(inside deployment/app -- sh -c 'echo "$PASSWORD"') || fail "No Pod of app runs at the moment."
[ -n "$seen" ] || fail "The container has no variable PASSWORD."
[ "$seen" = "$password" ] || fail "PASSWORD in the container is not the Secret's password."
echo "The container has the password, and the Deployment only names the Secret."
