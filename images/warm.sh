#!/bin/sh
# Runs during the image build, and fills the cache of compiled code: see scripts/package/loader.ts.
# A lab works without the cache, so no failure here stops the build.
run() { timeout 120 sh "${0%/*}/member.sh" "$@" >/dev/null 2>&1; }
export KUBELAB_HOME=/tmp/warm/home KUBELAB_CLAIMS=/tmp/warm/claims TMPDIR=/tmp/warm
mkdir -p "$TMPDIR"

for bundles in "${0%/*}/../.cache/members/current" "${0%/*}/../dist"; do
  [ -f "$bundles/loader.js" ] || continue
  # A hollow lab runs most of the code that a lab with containers needs for its start.
  run kubelab up --driver hollow --nodes 1 --apiservers 1 || echo "The code cache is incomplete, so labs start more slowly."
  run kubelab down
  node "$bundles/precompile.js"
done

for name in node node-helpers images compose-init; do run "$name" --help; done
rm -rf "$TMPDIR"
