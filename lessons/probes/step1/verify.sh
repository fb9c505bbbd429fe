#!/bin/bash
. /opt/lesson/check.sh

probe=$(get deployment web -o jsonpath='{.spec.template.spec.containers[0].readinessProbe}')
[ -n "$probe" ] || fail "The container has no readiness probe.$(unapplied web.yaml readinessProbe)"
[[ $probe != *tcpSocket* ]] || fail "The probe only opens a TCP connection, which a broken server also accepts."
require_page "$probe"
# A Pod that is still starting is also unready. Only a broken Pod has a running httpd but no index.html.
unready=$(get endpointslices -l kubernetes.io/service-name=web -o json |
  jq -r '[.items[].endpoints[]?.conditions.ready] as $all | .items[].endpoints[]?
    | select(($all | any) and (.conditions | .ready or .terminating | not)) | .targetRef.name')
for pod in $unready; do
  if inside "$pod" -- sh -c 'pidof httpd && [ ! -e /tmp/index.html ]' >/dev/null; then
    echo "$pod is broken, and the Service no longer sends traffic to it."
    exit 0
  fi
done
fail "The probe is defined, but the Service does not have one ready and one unready Pod. Have you run ./break-one since the update?"
