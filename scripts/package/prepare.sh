#!/bin/sh
# npm runs this script in two cases. After "npm ci" in a checkout, the script only links Node.js. When kubelab
# is installed from a git URL, the script also builds the package from npm's clone. It recognizes that case
# because npm was started in another folder.
sh scripts/link-node.sh
[ "${INIT_CWD:-$PWD}" = "$PWD" ] && exit 0
case "$INIT_CWD" in "$PWD"/*) exit 0 ;; esac
[ -d node_modules/rolldown ] || exit 0
exec node scripts/package/build.ts
