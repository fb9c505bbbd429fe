#!/bin/bash
. /opt/lesson/check.sh

[ "$(store | jq 'map(select(.state == "running")) | length')" -le 1 ] ||
  fail "etcd has a quorum again, as it does after a restart of the lab. Kill members until only one is left."
[ -s page ] || fail "The file page is missing or empty."
address=$(kubectl get --request-timeout=5s --raw '/api/v1/namespaces/default/pods?resourceVersion=0' |
  jq -r '.items[] | select(.metadata.name == "web").status.podIP')
served=$(curl -sf --noproxy '*' --max-time 2 "http://$address:8080") ||
  fail "The web server does not respond at the cached address. Start etcd, wait until the Pod is ready, and kill two members again."
grep -qxF "$served" page || fail "The file page does not match the web server's response. Fetch it from port 8080 of the Pod's IP address."
echo "The web server responds: $served."
