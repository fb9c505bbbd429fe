#!/bin/bash
. /opt/lesson/check.sh

file=$(on_node01 cat /var/lib/kubelet/config.yaml | sed -n 's/^ *clientCAFile: *//p' | tr -d "\"' ")
[ -n "$file" ] || fail "The configuration has no clientCAFile. The kubelet needs it to recognize the API server's certificate."
on_node01 cmp -s "$file" /etc/kubernetes/pki/ca.crt || fail "The kubelet on node01 still cannot load the cluster's CA certificate."
[[ $file != */cluster-ca.crt ]] || fail "The kubelet reads a copy of the certificate. Correct the setting instead."
[ "$(node_ready node01)" = True ] || fail "The configuration is correct, but node01 is not Ready yet."
echo "The kubelet has started with the corrected configuration."
