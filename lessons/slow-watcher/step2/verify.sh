#!/bin/bash
. /opt/lesson/check.sh

[[ $(./changes-since "$(cat /var/tmp/first-version)") == ERROR* ]] || fail "The busy day has not happened yet."
version=$(tr -d '"[:space:]' < version)
[[ $version =~ ^[1-9][0-9]*$ ]] || fail "The file version does not have the number of a version."
changes=$(./changes-since "$version" 2>&1) && [[ $changes != ERROR* ]] || fail "A watch from $version gets: $(head -n 1 <<<"$changes")"
echo "A watch from version $version works."
