#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer does not contain a name yet."
name=$(sed -E 's|^http://||; s|(:80)?/?$||' <<<"$(answer)")
case $name in
  web.default) ;;
  web.default.svc | web.default.svc.cluster.local | web.default.svc.cluster.local.) fail "$name works, but there is a shorter name." ;;
  *) fail "No domain in that client's search list expands $name to web.default.svc.cluster.local." ;;
esac
pod=$(inside -n other client -- timeout 2 wget -q -O - http://web.default) || fail "The name is correct, but the Service is not responding."
echo "$pod responded to http://web.default from the namespace other."
