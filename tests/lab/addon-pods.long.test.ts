// needs: engine
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';

// The tests break the pods of the add-ons.
expectWarnings(FAILING_PODS, /"component":"kube-proxy".*"start failed"/);

const SIZE = ['--control-plane', 'pods', '--etcd', '1', '--apiservers', '1', '--nodes', '1'];
const SLOW = { timeoutMs: 900_000 };
const API = 'kubernetes.default.svc.cluster.local';

suite("kubeadm's add-ons in a lab with systemd", { skip: await reserveEngine(), timeout: 1_500_000 }, () => {
  const lab = new TestLab('addons');
  let stopEngine = () => Promise.resolve();
  /** Runs a shell line on the control-plane node. `k` is kubectl in `kube-system`. */
  const run = async (line: string) => {
    const { stdout, stderr } = await lab.kubelab(
      ['ssh', 'node-1', '--', `k() { kubectl -n kube-system "$@"; }; ${line}`],
      SLOW,
    );
    return stdout + stderr;
  };
  const shows = (line: string, pattern: RegExp) =>
    eventually(
      `"${line}" shows ${pattern}`,
      async () => assert.match(await run(line), pattern) ?? true,
      120_000,
      1000,
    );
  const edit = (object: string, script: string) =>
    shows(`k get ${object} -o yaml | sed '${script}' | k replace -f -`, /replaced/);
  const lookUp = (name: string) => `kubectl exec client -- timeout 3 nslookup -type=a ${name} || echo failed`;
  const rolledOut = (workload: string) =>
    shows(`k rollout status ${workload} --timeout=100s`, /successfully rolled out/);
  const FOUND = /Name:.*\nAddress: \d/;

  before(async () => {
    stopEngine = await startEngine();
    await lab.ok(['up', '--init', 'systemd', '--timings', 'kubernetes', ...SIZE], SLOW);
    await run('kubectl run client --image=localhost/kubelab-toolbox:1 --command -- sleep 3600');
    await shows(lookUp(API), FOUND);
    await lab.ok(['save', 'healthy']);
  });
  after(async () => {
    await lab.remove();
    await stopEngine();
  });

  test("the add-ons run in their pods with kubeadm's ConfigMaps, and a drain has to ignore DaemonSets", async () => {
    const maps = await run('k get configmaps coredns kube-proxy kubeadm-config kubelet-config -o name');
    assert.equal(maps.match(/^configmap\//gm)?.length, 4);
    const pods = await run(`k get pods -l k8s-app -o 'jsonpath={..ownerReferences[0].kind}'`);
    assert.equal(pods, 'ReplicaSet ReplicaSet DaemonSet DaemonSet');
    assert.match(await run('k logs ds/kube-proxy'), /"msg":"proxying"/);
    assert.match(
      await run('kubectl drain node-2 --force --dry-run=client'),
      /cannot delete DaemonSet-managed Pods.*kube-proxy/,
    );
    // The engine's resolver knows this name. It listens on the node's loopback address, which the DNS pods
    // cannot reach themselves.
    assert.match(await run(lookUp('lb-1.')), FOUND);
  });

  test('with a wrong path, kube-proxy crash-loops and new Services get no rules, but policies still apply', async () => {
    await edit('ds/kube-proxy', 's,/config.conf,/configuration.conf,');
    await run('k delete pods -l k8s-app=kube-proxy');
    await shows('k get pods -l k8s-app=kube-proxy', /(CrashLoopBackOff[^]*){2}/);
    assert.match(await run('k logs ds/kube-proxy'), /configuration\.conf.*no such file/);
    await run('k expose deploy/coredns --name=later --port=53 --protocol=UDP --cluster-ip=10.96.0.53');
    assert.match(await run(lookUp(`${API} 10.96.0.53`)), /failed/);
    assert.match(await run(lookUp(API)), FOUND);
    const deny = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'deny' },
      spec: { podSelector: {}, policyTypes: ['Egress'] },
    };
    await run(`echo '${JSON.stringify(deny)}' | kubectl create -f -`);
    await shows(lookUp(API), /failed/);
    await run('kubectl delete networkpolicy deny; k rollout undo ds/kube-proxy');
    await shows(lookUp(`${API} 10.96.0.53`), FOUND);
  });

  test("a change of kube-proxy's ConfigMap applies to its new pods", async () => {
    await edit('configmap/kube-proxy', 's,mode: .*,mode: iptables,');
    await run('k rollout restart ds/kube-proxy');
    await shows('curl -s localhost:10249/proxyMode', /^iptables$/);
    await rolledOut('ds/kube-proxy');
    await shows(lookUp(API), FOUND);
  });

  test('DNS stops without replicas, and a wrong image cannot be pulled', async () => {
    await run('k scale deploy/coredns --replicas=0');
    await shows(lookUp(API), /failed/);
    await run('k set image deploy/coredns coredns=localhost/coredns:v9; k scale deploy/coredns --replicas=1');
    await shows('k get pods -l k8s-app=kube-dns', /ErrImagePull|ImagePullBackOff/);
    await run('k rollout undo deploy/coredns');
    await shows(lookUp(API), FOUND);
  });

  test('a running pod survives an invalid Corefile, and a new one crash-loops', async () => {
    await rolledOut('deploy/coredns');
    await edit('configmap/coredns', 's,kubernetes cluster,kubernetez cluster,');
    await shows('k logs -l k8s-app=kube-dns', /reload failed.*Unknown directive 'kubernetez'/);
    assert.match(await run(lookUp(API)), FOUND);
    await run('k delete pods -l k8s-app=kube-dns');
    await shows('k get pods -l k8s-app=kube-dns', /CrashLoopBackOff/);
    assert.match(
      await run('k logs deploy/coredns'),
      /\/etc\/coredns\/Corefile:7 - Error during parsing: Unknown directive/,
    );
    assert.match(await run(lookUp(API)), /failed/);
  });

  test('reset repairs the add-ons, and they come back with a changed --proxy-mode', async () => {
    await lab.ok(['reset', 'healthy'], SLOW);
    await shows(lookUp(API), FOUND);
    await shows('curl -s localhost:10249/proxyMode', /^nftables$/);
    await lab.ok(['up', '--proxy-mode', 'iptables', '--timings', 'kubernetes'], SLOW);
    await shows('curl -s localhost:10249/proxyMode', /^iptables$/);
    await shows(lookUp(API), FOUND);
  });
});
