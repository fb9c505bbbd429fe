#!/bin/sh
# Installs the BuildKit (buildx) and Compose 2 plugins of the Docker client for the tests. Debian 12 has
# neither, so they are extracted from Debian 13's packages, using this machine's apt mirror.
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
# shellcheck disable=SC2086 # a list of words
"$(dirname "$0")/unpack-debian-13.sh" "$folder" $missing
install -D -t /usr/local/lib/docker/cli-plugins "$folder"/usr/libexec/docker/cli-plugins/*
