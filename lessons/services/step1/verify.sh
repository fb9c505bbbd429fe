#!/bin/bash
. /opt/lesson/check.sh

[ -n "$(get service web -o name)" ] || fail "The Service web does not exist."
read -r count port < <(get endpointslices -l kubernetes.io/service-name=web -o json |
  jq -r '"\([.items[].endpoints[]?] | length) \([.items[].ports[]?.port][0])"')
[ "${count:-0}" -gt 0 ] || fail "The Service's selector does not match any Pod.$(unapplied service.yaml 'app: *web *$')"
matches '.spec.selector.app == "web"' service web || fail "The Service's selector does not match the label that the Deployment gives its Pods."
[ "$port" = 8080 ] || fail "The Service targets port $port on $count Pods, but nothing listens on that port.$(unapplied service.yaml 'targetPort: *8080')"
[ -n "$(get service web -o jsonpath='{.spec.ports[?(@.port==80)].port}')" ] ||
  fail "http://web uses port 80, which the Service no longer exposes. Only targetPort has to match the port of the Pods."
name=$(inside client -- timeout 2 wget -q -O - http://web) || fail "The Service has $count endpoints, but http://web does not respond on port 80."
echo "$name responded to http://web."
