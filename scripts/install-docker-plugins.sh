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
apt-get -qq update
# shellcheck disable=SC2016
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
[ -n "$mirror" ]
echo "Installing for the tests:$missing"
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
mkdir -p lists/partial none
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
printf '%s "%s";\n' Dir::Etc::SourceList "$folder/sources.list" Dir::Etc::SourceParts "$folder/none" Dir::State::Lists "$folder/lists" \
  Dir::State::Status /dev/null Dir::Cache "$folder" APT::Sandbox::User root >apt.conf
apt-get -qq -c apt.conf update
apt-get -qq -c apt.conf download $missing
for package in ./*.deb; do dpkg-deb --extract "$package" files; done
install -D -t /usr/local/lib/docker/cli-plugins files/usr/libexec/docker/cli-plugins/*
