#!/bin/bash
. /opt/lesson/check.sh

container=$(get deployment web -o jsonpath='{.spec.template.spec.containers[0]}')
[[ $container == *livenessProbe* ]] || fail "The container has no liveness probe.$(unapplied web.yaml livenessProbe)"
[[ $container == *readinessProbe* ]] || fail "The container no longer has a readiness probe."
require_page "$(jq .livenessProbe <<<"$container")"
rolled_out web || fail "Not all Pods of web are up to date and ready. If that does not change, the liveness probe does not detect a broken server."
for pod in $(live_pods -l app=web | jq -r '.[] | select(any(.status.containerStatuses[]?; .restartCount > 0)).metadata.name'); do
  [[ $(event_messages "involvedObject.name=$pod") != *liveness* ]] || healed=$pod
done
[ -n "$healed" ] || fail "The liveness probe has not restarted a container yet. Have you run ./break-one since the update?"
echo "$healed was restarted and is ready again."
