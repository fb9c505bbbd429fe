#!/bin/bash
. /opt/lesson/check.sh

[[ $(./changes-since "$(cat /var/tmp/first-version)") == ERROR* ]] || fail "You have not run busy-day.mjs yet."
version=$(tr -d '"[:space:]' < version)
[[ $version =~ ^[1-9][0-9]*$ ]] || fail "The file version does not contain a resource version."
changes=$(./changes-since "$version" 2>&1) && [[ $changes != ERROR* ]] || fail "A watch from $version returns: $(head -n 1 <<<"$changes")"
echo "A watch from version $version works."
