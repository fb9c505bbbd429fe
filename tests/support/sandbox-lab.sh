#!/bin/sh
# Runs in a sandbox: starts a lab with "up" or "kind", uses it, and prints each result under a line "== NAME".
# Usage: sandbox-lab.sh KUBELAB up|kind NAME
# The sandbox's folder contains the test image as web.tar.
kubelab=$1 how=$2 name=$3
cd "$HOME" || exit
exec 2>&1
lab() { verb=$1; shift; "$kubelab" "$verb" --name "$name" "$@"; }
# Usage: get SECONDS PORT
get() { timeout "$1" busybox wget -Y off -qO- "http://$address:$2/" 2>/dev/null; }

if [ "$how" = kind ]; then
  echo '== unasked'
  KUBELAB_NO_LIMITS='' "$kubelab" kind create cluster --name "$name"
fi

echo '== start'
if [ "$how" = kind ]; then
  KUBELAB_NO_LIMITS=1 "$kubelab" kind create cluster --name "$name"
  code=$?
  name=$(ls .kubelab)
else
  lab up --allow-hollow --nodes 1 --etcd 1 --apiservers 1 --timings kubernetes
  code=$?
fi
trap 'lab down >down.log' EXIT
[ $code = 0 ] || exit
export KUBECONFIG="$HOME/.kubelab/$name/kubeconfig"
echo '== doctor'
lab doctor --offline --json
if grep -q '"driver": *"hollow"' ".kubelab/$name"/*.json; then
  echo '== nodes'
  kubectl get nodes --no-headers
  exit
fi

if [ "$how" = kind ]; then
  echo '== unasked restore'
  lab backup lab.backup >backup.log && KUBELAB_NO_LIMITS='' "$kubelab" restore lab.backup --name "$name-2"
  echo '== unasked join'
  # shellcheck disable=SC2046 # The arguments are separate words.
  KUBELAB_NO_LIMITS='' "$kubelab" join $(lab token create | sed -n 's/.*kubelab join //p')
fi

echo '== apply'
lab load ../web.tar
kubectl apply -f - <<'END'
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: web
      image: kubelab-test/web:1
      ports: [{containerPort: 8080, hostPort: 8081}]
      resources: {limits: {cpu: "1", memory: 64Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  restartPolicy: Never
  securityContext: {runAsUser: 1000}
  containers:
    - name: client
      image: kubelab-test/web:1
      command: [sh, -c, 'until timeout 3 wget -qO- web.default.svc.cluster.local 2>/dev/null; do sleep 0.2; done']
END
if ! kubectl wait --for=jsonpath='{.status.phase}'=Succeeded pod/client --timeout=120s; then
  kubectl get events
  tail -n 40 ".kubelab/$name"/logs/*node-*.log ".kubelab/$name"/logs/*control-plane*.log
  exit
fi
echo '== answer'
kubectl logs client
echo '== exec'
kubectl exec web -- cat /etc/hostname
echo '== quota'
kubectl exec web -- cat /sys/fs/cgroup/cpu/cpu.cfs_quota_us
echo '== host port'
address=$(kubectl get pod web -o jsonpath='{.status.hostIP}')
get 30 8081 || echo refused
echo '== policy'
cat >policy.yaml <<'END'
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec: {podSelector: {matchLabels: {app: web}}}
END
if { kubectl create -f policy.yaml >/dev/null; } 2>&1; then
  web=$(kubectl get pod web -o jsonpath='{.status.podIP}')
  place="{\"spec\": {\"nodeName\": \"$(kubectl get pod web -o jsonpath='{.spec.nodeName}')\"}}"
  kubectl run neighbor --image=kubelab-test/web:1 --restart=Never --overrides="$place" --command -- \
    sh -c "while timeout 3 wget -qO- $web:8080; do sleep 0.2; done" >/dev/null
  kubectl wait --for=jsonpath='{.status.phase}'=Succeeded pod/neighbor --timeout=60s >/dev/null && echo blocked
  kubectl delete -f policy.yaml >/dev/null
fi
echo '== warnings'
kubectl get events --field-selector type=Warning -o jsonpath='{range .items[*]}{.reason}: {.message}{"\n"}{end}'

echo '== pause'
node=$(kubectl get pod web -o jsonpath='{.spec.nodeName}')
address=$(kubectl get pod web -o jsonpath='{.status.podIP}')
ask() { if get "$1" 8080 >/dev/null; then echo answers; else echo silent; fi; }
lab pause "$node" >pause.log && ask 1
lab resume "$node" >pause.log && ask 10

echo '== delete'
kubectl delete pod web --timeout=60s
echo '== rules left'
trap - EXIT
lab down >down.log || cat down.log
{ iptables-save; iptables-legacy-save; nft list tables; } 2>&1 | grep -i kubelab
ip netns list
