#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer has no selector yet."
selector=$(head -n 1 answer)
[[ $selector != -* && $selector != kubectl* ]] || fail "The file answer should have the selector alone, without kubectl and -l."
if ! picked=$(get pods -l "$selector" -o jsonpath='{.items[*].metadata.name}' 2>/dev/null); then
  get pods >/dev/null 2>&1 || fail "The cluster does not answer."
  fail "kubectl does not accept the selector $selector. Conditions are joined by a comma."
fi
[ "$picked" = "ash cedar elm" ] || fail "The selector picks ${picked:-no Pod}, but it should pick ash cedar elm."
echo "The selector picks ash, cedar and elm."
