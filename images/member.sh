#!/bin/sh
# The entry point of kubelab's container image. Runs the first of these that exists: the component's bundle,
# the installed package's JavaScript, or the TypeScript sources.
root=${0%/images/member.sh}
export KUBELAB_IN_IMAGE=1 KUBELAB_DASHBOARD_DATA_DIR=/var/lib/kubelab-dashboard
# The V8 flags are the same as in packages/lab/src/self.ts.
case $1 in
  apiserver) heap='--max-semi-space-size=4 --initial-old-space-size=28' ;;
  shared-process) heap=--max-semi-space-size=4 ;;
  etcd-lite) heap='--max-semi-space-size=2 --single-threaded-gc --no-concurrent-recompilation' ;;
  kubelab) heap= ;;
  *) heap=--max-semi-space-size=1 ;;
esac
if [ -f "$root/.cache/members/current/$1.js" ]; then main=$root/.cache/members/current/$1.js; shift
elif [ -f "$root/dist/$1.js" ]; then main=$root/dist/$1.js; shift
elif [ -f "$root/dist/kubelab.js" ]; then main=$root/dist/kubelab.js
else main=$root/packages/cli/src/main.ts
fi
# In a static pod, KUBELAB_NODE is a link to Node.js that is named after the component, so that "ps" shows the
# component's name.
# shellcheck disable=SC2086 # a list of words
exec "${KUBELAB_NODE:-node}" $heap --no-parallel-scavenge --v8-pool-size=1 "$main" "$@"
