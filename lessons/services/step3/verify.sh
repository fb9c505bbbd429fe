#!/bin/bash
. /opt/lesson/check.sh

[ -s answer ] || fail "The file answer has no name yet."
name=$(answer)
name=${name#http://}
case $name in
  web.default) ;;
  web.default.svc | web.default.svc.cluster.local | web.default.svc.cluster.local.) fail "$name works, but there is a shorter name." ;;
  *) fail "No ending of that client's list turns $name into web.default.svc.cluster.local." ;;
esac
pod=$(inside -n other client -- timeout 2 wget -q -O - http://web.default) || fail "The name is right, but the Service does not answer."
echo "From the namespace other, http://web.default was answered by $pod."
