#!/bin/bash
. /opt/lesson/check.sh

job=$(get job render -o json)
[ -n "$job" ] || fail "The Job render does not exist."
read -r completions parallelism succeeded < <(jq -r '"\(.spec.completions // "any") \(.spec.parallelism) \(.status.succeeded // 0)"' <<<"$job")
[ "$completions" = 4 ] || fail "The Job does not require four completions: completions is $completions.$(unapplied render.yaml 'completions: *4')"
[ "$parallelism" = 2 ] || fail "The Job's parallelism is $parallelism, not 2."
matches '.metadata.generation == 1' job render || fail "The Job was changed after it had started. Replace it, so that all Pods run with these settings."
[ "$succeeded" = 4 ] || fail "$succeeded of 4 Pods have succeeded so far."
echo "Four Pods have succeeded, two at a time."
