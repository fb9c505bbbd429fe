#!/bin/bash
. /opt/lesson/check.sh

pod=$(get pod duo -o json)
[ -n "$pod" ] || fail "The Pod duo does not exist. If kubectl rejected duo.yaml, check the indentation and run kubectl replace again."
jq -e 'any(.spec.containers[].volumeMounts[]?; .name | startswith("kube-api-access") | not)' <<<"$pod" >/dev/null ||
  fail "No container in the Pod duo mounts a volume that you added.$(unapplied duo.yaml volumeMounts)"
for container in web clock; do
  jq -e --arg name $container '.spec.containers[] | select(.name == $name) | any(.volumeMounts[]?; .mountPath | test("^/www/?$"))' \
    <<<"$pod" >/dev/null || fail "The container $container has no volume mounted at /www."
done
matches '[.spec.containers[].volumeMounts[] | select(.mountPath | test("^/www/?$")) | [.name, .subPath]] | unique | length == 1' pod duo ||
  fail "Each container has its own volume at /www. They must mount the same one."
time=$(inside duo -c clock -- timeout 2 wget -q -O - http://localhost:8080/time.txt) || fail "The container web does not serve time.txt."
echo "The container web serves what clock wrote: $time."
