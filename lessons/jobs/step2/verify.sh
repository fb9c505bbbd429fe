#!/bin/bash
. /opt/lesson/check.sh

job=$(get job import -o json)
[ -n "$job" ] || fail "There is no Job import."
read -r limit failed is_over < <(jq -r '"\(.spec.backoffLimit) \(.status.failed // 0) \(any(.status.conditions[]?; .type == "Failed"))"' <<<"$job")
[ "$limit" = 1 ] || fail "With a backoffLimit of $limit, the number of runs is $((limit + 1)).$(unapplied import.yaml 'backoffLimit: *1 *$')"
[ "$is_over" = true ] || fail "The Job has not given up yet. Failed runs so far: $failed."
echo "The Job has given up after $failed runs."
