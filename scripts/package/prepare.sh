#!/bin/sh
# npm runs this script in two cases. After "npm ci" in a checkout, the script only links Node.js, as the
# launcher does. When kubelab is installed from a git URL, the script also builds the package from npm's
# clone. It recognizes that case because npm was started in another folder.
[ -d node_modules/rolldown ] || exit 0
[ -x node_modules/.bin/node ] || ln -sf "$(node scripts/package/find-node.cjs)" node_modules/.bin/node
case ${INIT_CWD:-$PWD}/ in "$PWD"/*) exit 0 ;; esac
exec node_modules/.bin/node scripts/package/pack.ts
