#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer has no selector yet."
picked=$(get pods -l "$(cat answer)" -o jsonpath='{.items[*].metadata.name}' 2>/dev/null) ||
  fail "kubectl does not accept the selector $(head -n 1 answer)."
[ "$picked" = "ash cedar elm" ] || fail "The selector picks ${picked:-no Pod}, but it should pick ash cedar elm."
echo "The selector picks ash, cedar and elm."
