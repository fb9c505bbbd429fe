#!/bin/bash
. /opt/lesson/check.sh

states=$(get configmaps -n house -l part-of=house -o json | jq -r '.items[] | "\(.metadata.name) \(.data.state)"')
[ -n "$states" ] || fail "The ConfigMaps in the namespace house cannot be listed."
[[ $states == *"lamp on"* && $states != *window* ]] || fail "The task is to change your copy, and not the cluster. Run node busy-day.mjs again."
while read -r name state; do
  [ "$(cat "copy/$name" 2>/dev/null)" = "$state" ] || fail "Your copy of $name does not contain \"$state\"."
done <<<"$states"
for file in copy/*; do
  grep -q "^${file#copy/} " <<<"$states" || fail "Your copy contains ${file#copy/}, but the cluster does not."
done
echo "Your copy matches the cluster."
