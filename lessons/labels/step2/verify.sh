#!/bin/bash
. /opt/lesson/check.sh

picked=$(get pods -l env=prod -o jsonpath='{.items[*].metadata.name}')
[ "$picked" = "ash birch cedar" ] || fail "env=prod matches ${picked:-no Pod}, but it should match ash birch cedar."
[ -z "$(get pods -l emv -o name)" ] || fail "The backup finds all three Pods, but the misspelled label is still there."
echo "env=prod matches ash, birch and cedar."
