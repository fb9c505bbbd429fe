#!/bin/sh
# npm runs this after each "npm ci" of a checkout, which only needs its Node, and where somebody installs kubelab from a git URL:
# then the command was given elsewhere, and this clone becomes the package.
sh scripts/link-node.sh
[ "${INIT_CWD:-$PWD}" = "$PWD" ] && exit 0
case "$INIT_CWD" in "$PWD"/*) exit 0 ;; esac
[ -d node_modules/rolldown ] || exit 0
# Under an older Node, npm has left out the bundler's native module. The command installs the dependencies again, for its own Node.
node -e 'import("rolldown")' 2>/dev/null || PATH="$(dirname "${npm_node_execpath:-.}"):$PATH" ./kubelab version >&2
exec node scripts/package/build.ts
