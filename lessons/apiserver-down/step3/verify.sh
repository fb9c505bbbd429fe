#!/bin/bash
. /opt/lesson/check.sh

manifest=/etc/kubernetes/manifests/kube-apiserver.yaml
flag='--event-ttl=(2h|120m)'
file_has $manifest "$flag" || fail "The manifest no longer has the flag --event-ttl=2h."
[ -n "$(crictl ps -a --name kube-apiserver -q)" ] || fail "The kubelet has not created a container from the manifest."
apiserver_has "$flag" || fail "There is a container, but the API server is not ready with the new flag yet."
echo "The API server is running with --event-ttl=2h."
