#!/bin/bash
. /opt/lesson/check.sh

job=$(get job import -o json)
[ -n "$job" ] || fail "The Job import does not exist."
read -r limit failed is_over < <(jq -r '"\(.spec.backoffLimit) \(.status.failed // 0) \(any(.status.conditions[]?; .type == "Failed"))"' <<<"$job")
[ "$limit" = 1 ] || fail "With a backoffLimit of $limit, the number of runs is $((limit + 1)).$(unapplied import.yaml 'backoffLimit: *1 *$')"
[ "$is_over" = true ] || fail "The Job is still retrying. Failed runs so far: $failed."
[ "$failed" = 2 ] || fail "The Job has failed, but its number of failed Pods is $failed, not 2. Replace it, so that it runs again."
echo "The Job failed after $failed runs."
