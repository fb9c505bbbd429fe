#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer does not contain a selector yet."
selector=$(head -n 1 answer)
[[ $selector != -* && $selector != kubectl* ]] || fail "The file answer should contain only the selector, without kubectl and -l."
if ! picked=$(get pods -l "$selector" -o jsonpath='{.items[*].metadata.name}' 2>/dev/null); then
  get pods >/dev/null 2>&1 || fail "The API server is not responding."
  fail "kubectl rejects the selector $selector. Separate requirements with a comma."
fi
[ "$picked" = "ash cedar elm" ] || fail "The selector matches ${picked:-no Pod}, but it should match ash cedar elm."
echo "The selector matches ash, cedar and elm."
