#!/bin/sh
# Installs CoreDNS from conda-forge into .cache/coredns/bin, for the long test that compares cluster DNS with
# it.
set -e
cd "$(dirname "$0")/.."
folder=$PWD/.cache/coredns
[ ! -x "$folder/bin/coredns" ] || exit 0
echo "Installing CoreDNS into $folder"
micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge coredns >/dev/null
"$folder/bin/coredns" -version
