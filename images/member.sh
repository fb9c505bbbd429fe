#!/bin/sh
# Starts kubelab in the members' image: the component's bundle, or an installed package's own JavaScript, or the sources.
root=${0%/images/member.sh}
young=2; [ "$1" = apiserver ] && young=8
if [ -f "$root/.cache/members/current/$1.js" ]; then
  main=$root/.cache/members/current/$1.js; shift
elif [ -f "$root/dist/kubelab.js" ]; then main=$root/dist/kubelab.js
else main=$root/packages/cli/src/main.ts
fi
# Small heaps and one compiling thread, as everywhere (packages/lab/src/self.ts).
exec node --min-semi-space-size=$young --max-semi-space-size=$young --v8-pool-size=1 --disable-warning=ExperimentalWarning --disable-warning=DEP0123 "$main" "$@"
