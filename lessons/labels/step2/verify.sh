#!/bin/bash
. /opt/lesson/check.sh

picked=$(get pods -l env=prod -o jsonpath='{.items[*].metadata.name}')
[ "$picked" = "ash birch cedar" ] || fail "env=prod picks ${picked:-no Pod}, but it should pick ash birch cedar."
[ -z "$(get pods -l emv -o name)" ] || fail "The backup finds all three, but the misspelt label is still there."
echo "env=prod picks ash, birch and cedar."
