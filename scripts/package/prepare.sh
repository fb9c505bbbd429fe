#!/bin/sh
# npm runs this after each "npm ci" of a checkout, which only needs its Node, and where somebody installs kubelab from a git URL:
# then the command was given elsewhere, and this clone becomes the package.
sh scripts/link-node.sh
[ "${INIT_CWD:-$PWD}" = "$PWD" ] && exit 0
case "$INIT_CWD" in "$PWD"/*) exit 0 ;; esac
[ -d node_modules/rolldown ] || exit 0
exec node scripts/package/build.ts
