#!/bin/sh
# Installs containerd 2 (from Debian 14) and a runc that supports user namespaces (from conda-forge) into
# .cache/containerd/bin, for the long tests. Debian 14's own runc needs a newer C library than Debian 12 has.
# Nothing is installed outside that folder.
set -e
cd "$(dirname "$0")/.."
folder=$PWD/.cache/containerd
[ ! -x "$folder/bin/containerd" ] || exit 0
echo "Installing containerd 2 into $folder"
mkdir -p "$folder/bin"
micromamba create --quiet --yes --prefix "$folder/conda" --override-channels --channel conda-forge 'runc>=1.2' >/dev/null
DEBIAN_SUITE=forky scripts/unpack-debian-13.sh "$folder/debian" containerd
"$folder/debian/usr/bin/containerd" --version
ln -sf ../conda/bin/runc "$folder/bin/runc"
for program in ctr containerd-shim-runc-v2 containerd; do ln -sf "../debian/usr/bin/$program" "$folder/bin/$program"; done
