# What the checks of all lessons have in common. A check changes nothing, and prints one line that says what
# it found.
# shellcheck shell=bash

# The advice for a mistake that cannot be undone.
# shellcheck disable=SC2034 # the checks use it
AGAIN='To restart the lesson, select "Again" in the dashboard or run "kubelab learn again".'

# Ends the check as "not done yet".
fail() {
  echo "$1"
  exit 1
}

# unapplied FILE PATTERN: if FILE matches PATTERN, prints a reminder to apply the file. Append it to a "fail"
# message.
unapplied() {
  ! grep -qsE "$2" "$1" || echo " You have edited $1, but the change takes effect only after you apply the file with kubectl."
}

# Prints nothing for an object that does not exist.
get() {
  kubectl get --request-timeout=5s --ignore-not-found "$@"
}

# matches FILTER ARGUMENT...: succeeds if the jq filter is true for the output of "kubectl get ARGUMENT...".
matches() {
  [ "$(get -o json --show-managed-fields "${@:2}" | jq "$1" 2>/dev/null)" = true ]
}

# Prints the messages of the events that match a field selector.
event_messages() {
  get events --field-selector "$1" -o jsonpath='{.items[*].message}'
}

# inside POD [-c CONTAINER] -- COMMAND
inside() {
  timeout 10 kubectl exec "$@" 2>/dev/null
}

# A JSON array of the Pods that are not being deleted. It takes the flags of "kubectl get".
live_pods() {
  kubectl get pods --request-timeout=5s -o json "$@" | jq '[.items[] | select(.metadata.deletionTimestamp == null)]'
}

# Succeeds if this Deployment has replicas, and all of them use the current Pod template and are ready.
rolled_out() {
  kubectl rollout status "deployment/$1" --request-timeout=5s --watch=false | grep -q successfully &&
    matches '.spec.replicas > 0' deployment "$1"
}

# require_page PROBE: fails the check if this probe, in JSON, sends an HTTP request for anything but the page
# on port 8080.
require_page() {
  jq -e '.httpGet | . == null or ((.port | . == 8080 or type == "string") and (.path | IN("/", "/index.html")))' <<<"$1" >/dev/null ||
    fail "The probe also fails for a healthy server. It must request the path / on port 8080."
}

# Prints True, False or Unknown.
node_ready() {
  get node "$1" -o jsonpath='{.status.conditions[?(@.type=="Ready")].status}'
}

# A JSON array of the etcd members.
store() {
  kubelab status --json | jq '.members | map(select(.kind == "etcd"))'
}

member_state() {
  kubelab status --json | jq -r --arg name "$1" '.members[] | select(.name == $name).state'
}

# What the learner has written into the file "answer", in lowercase and without spaces or quotes.
answer() {
  [ ! -f answer ] || tr -d "[:space:]\"'" < answer | tr '[:upper:]' '[:lower:]'
}

# The words in the file "answer", in lowercase and one per line.
answer_words() {
  [ ! -f answer ] || tr '[:upper:]' '[:lower:]' < answer | grep -oE '[a-z0-9-]+'
}

# The first number in the file "answer", which can be spelled out.
answer_number() {
  answer_words | sed -E 's/^(zero|none|no)$/0/; s/^one$/1/; s/^(two|both)$/2/; s/^three$/3/; s/^four$/4/' | grep -m 1 -xE '[0-9]+'
}

# on_node01 COMMAND
on_node01() {
  timeout 10 ssh node01 "$@" 2>/dev/null
}

# file_has FILE PATTERN: succeeds if FILE matches PATTERN outside of comments.
file_has() {
  grep -qE "^[^#]*($2)" "$1"
}

# Succeeds if the API server responds, and its mirror Pod is ready and has a flag that matches this regular
# expression.
apiserver_has() {
  get pods -n kube-system -l component=kube-apiserver -o json 2>/dev/null |
    jq --arg flag "$1" '.items[0] | (.spec.containers[0].command | any(test($flag))) and .status.containerStatuses[0].ready' | grep -q true
}
