#!/bin/bash
. /opt/lesson/check.sh

values=$(helm get values shop --all -o json 2>/dev/null) || fail "There is no release named shop."
[ "$(helm status shop -o json | jq -r .info.status)" = deployed ] ||
  fail "The latest upgrade has not succeeded: see helm history shop. If it conflicts with a change made by kubectl, add --force-conflicts."
[ "$(jq -r .greeting <<<"$values")" = welcome ] || fail "The release's greeting is still $(jq .greeting <<<"$values")."
[ "$(jq -r .replicas <<<"$values")" = 2 ] || fail "The greeting is right, but replicas is now $(jq .replicas <<<"$values"). Check helm get values shop."
rolled_out shop || fail "The new Pods of shop are not ready yet."
echo "The release has the new greeting, and still has two replicas."
