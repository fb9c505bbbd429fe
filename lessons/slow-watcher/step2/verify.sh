#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get configmap noise-0 -o name)" ] && [[ $(./changes-since "$(cat /var/tmp/first-version)") == ERROR* ]] ||
  fail "busy-day.mjs has not finished yet. Run it with node."
version=$(tr -d '[:space:]' < version)
[[ $version =~ ^[1-9][0-9]*$ ]] || fail "The file version must contain only the digits of a resource version, without quotes."
changes=$(./changes-since "$version" 2>&1) && [[ $changes != ERROR* ]] || fail "A watch from $version returns: $(head -n 1 <<<"$changes")"
echo "A watch from version $version works."
