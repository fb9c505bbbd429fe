# What the checks of all lessons have in common. A check changes nothing, and prints one line that says what it found.

# Ends the check as "not done yet".
fail() {
  echo "$1"
  exit 1
}

# unapplied FILE PATTERN: if FILE matches PATTERN, prints a reminder to apply the file. Append it to a "fail" message.
unapplied() {
  ! grep -qsE "$2" "$1" || echo " You have edited $1, but the change takes effect only after you apply the file with kubectl."
}

# Prints nothing for an object that does not exist.
get() {
  kubectl get --request-timeout=5s --ignore-not-found "$@"
}

# inside POD [-c CONTAINER] -- COMMAND
inside() {
  timeout 10 kubectl exec "$@" 2>/dev/null
}

# A JSON array of the Pods that are not being deleted. It takes the flags of "kubectl get".
live_pods() {
  kubectl get pods --request-timeout=5s -o json "$@" | jq '[.items[] | select(.metadata.deletionTimestamp == null)]'
}

# Succeeds if all replicas of this Deployment use the current Pod template and are ready.
rolled_out() {
  kubectl rollout status "deployment/$1" --request-timeout=5s --watch=false | grep -q successfully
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

# What the learner has written into the file "answer", without spaces.
answer() {
  [ ! -f answer ] || tr -d '[:space:]' < answer
}

# on_node01 COMMAND
on_node01() {
  timeout 10 ssh node01 "$@" 2>/dev/null
}

# Succeeds if the API server responds, and its mirror Pod is ready and has this flag.
apiserver_has() {
  get pods -n kube-system -l component=kube-apiserver -o json 2>/dev/null |
    jq --arg flag "$1" '.items[0] | (.spec.containers[0].command | index($flag)) and .status.containerStatuses[0].ready' | grep -q true
}
