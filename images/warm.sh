#!/bin/sh
# The last step of the image build. It lists the image's files, and fills the cache of compiled code.

# IMAGE_TREE in node-data.ts: an empty file for each file, so that saves can tell them from the user's.
list() { (cd / && find bin etc home lib lib32 lib64 libx32 root sbin usr "$@" -print0 2>/dev/null); }
mkdir -p /.image || exit
(cd /.image && list -type d | xargs -0 mkdir -p && list ! -type d | xargs -0 touch) || exit

# See scripts/package/loader.ts. A lab works without the cache, so no failure from here on stops the build.
run() { timeout 120 sh /kubelab/images/member.sh "$@" >/dev/null 2>&1; }
export KUBELAB_HOME=/tmp/warm/home KUBELAB_CLAIMS=/tmp/warm/claims TMPDIR=/tmp/warm
mkdir -p "$TMPDIR" /kubelab/.cache

# A hollow lab runs most of the code that a lab with containers needs for its start.
run kubelab up --driver hollow --nodes 1 --apiservers 1 || echo "The code cache is incomplete, so labs start more slowly."
run kubelab down
for name in node node-helpers images compose-init; do run "$name" --help; done
node /kubelab/dist/precompile.js

for folder in /kubelab/dist/code-*/; do touch "$folder/final"; done
rm -rf "$TMPDIR"
