#!/bin/bash
. /opt/lesson/check.sh

container=$(get deployment web -o jsonpath='{.spec.template.spec.containers[0]}')
[[ $container == *livenessProbe* ]] || fail "The container has no liveness probe.$(unapplied web.yaml livenessProbe)"
[[ $container == *readinessProbe* ]] || fail "The container no longer has a readiness probe."
healed=$(get pods -l app=web -o json | jq -r '[.items[] | select(any(.status.containerStatuses[]?; .restartCount > 0 and .ready))][0].metadata.name // empty')
[ -n "$healed" ] || fail "No container has been restarted and become ready again. Have you run ./break-one since the update?"
echo "$healed was restarted and is ready again."
