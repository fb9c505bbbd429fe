#!/bin/sh
# npm runs this in two cases. After "npm ci" in a checkout, it only has to link Node.js. When kubelab is installed from a git URL, npm was
# started in another folder, and this clone has to be built into the package.
sh scripts/link-node.sh
[ "${INIT_CWD:-$PWD}" = "$PWD" ] && exit 0
case "$INIT_CWD" in "$PWD"/*) exit 0 ;; esac
[ -d node_modules/rolldown ] || exit 0
# Under an older Node.js, npm skips the bundler's native module. ./kubelab reinstalls the dependencies for its own Node.js.
node -e 'import("rolldown")' 2>/dev/null || PATH="$(dirname "${npm_node_execpath:-.}"):$PATH" ./kubelab version >&2
exec node scripts/package/build.ts
