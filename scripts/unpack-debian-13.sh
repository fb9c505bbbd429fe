#!/bin/sh
# unpack-debian-13.sh FOLDER PACKAGE…
# Unpacks packages of Debian 13 into FOLDER, from the mirror that this machine's apt uses, or from Debian's
# public archive on Ubuntu. The packages are not installed.
# DEBIAN_SUITE selects another release.
set -e
mkdir -p "$1"
target=$(cd "$1" && pwd)
shift
[ "$(id -u)" != 0 ] || apt-get -qq update
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
if [ -z "$mirror" ]; then
  # mmdebstrap uses the public archive by default. It also unpacks the packages' dependencies.
  { command -v mmdebstrap && [ -e $keyring ]; } >/dev/null ||
    apt-get -qq install -y --no-install-recommends debian-archive-keyring mmdebstrap >/dev/null
  mmdebstrap --quiet --variant=extract --keyring=$keyring --include="$*" "${DEBIAN_SUITE:-trixie}" root.tar </dev/null
  tar -xf root.tar -C "$target" ./usr
  exit
fi
mkdir -p lists/partial none
echo "deb [signed-by=$keyring] $mirror ${DEBIAN_SUITE:-trixie} main" >sources.list
printf '%s "%s";\n' Dir::Etc::SourceList "$folder/sources.list" Dir::Etc::SourceParts "$folder/none" Dir::State::Lists "$folder/lists" \
  Dir::State::Status /dev/null Dir::Cache "$folder" APT::Sandbox::User root >apt.conf
apt-get -qq -c apt.conf update
apt-get -qq -c apt.conf download "$@"
for package in ./*.deb; do dpkg-deb --extract "$package" "$target"; done
