#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get pod cedar -o name)" ] || fail "The production Pod cedar was deleted. $AGAIN"
picked=$(get pods -l env=prod -o jsonpath='{.items[*].metadata.name}')
[ "$picked" = "ash birch cedar" ] || fail "env=prod matches ${picked:-no Pod}, but it should match ash birch cedar."
[ -z "$(get pods -l emv -o name)" ] || fail "The backup finds all three Pods, but the misspelled label is still there."
matches '.metadata.labels.tier == "cache"' pod cedar || fail "cedar has lost its correct label tier=cache. Add it again."
echo "env=prod matches ash, birch and cedar."
