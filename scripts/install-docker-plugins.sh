#!/bin/sh
# Gives Docker's client the plugins that users have, BuildKit (buildx) and Compose 2, for the tests. Debian 12 has neither, so they are
# taken out of Debian 13's packages, from the mirror that this machine's apt uses.
set -e
missing=
for plugin in buildx compose; do
  docker "$plugin" version >/dev/null 2>&1 || missing="$missing docker-$plugin"
done
[ -n "$missing" ] || exit 0
[ "$(id -u)" = 0 ]
echo "Installing for the tests:$missing"
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
"$(dirname "$0")/unpack-debian-13.sh" "$folder" $missing
install -D -t /usr/local/lib/docker/cli-plugins "$folder"/usr/libexec/docker/cli-plugins/*
