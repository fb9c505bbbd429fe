import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ago,
  app,
  cluster,
  CRASHED,
  event,
  exit,
  make,
  node,
  NOW,
  owned,
  type Stored,
} from '../../testing/fake-cluster.ts';
import { renderScan } from '../scan/report.ts';
import { scan } from '../scan/scan.ts';
import { DEPLOYMENTS, PODS, SERVICES, SLICES } from './kinds.ts';

async function scanned(objects: readonly Stored[], log = ''): Promise<string> {
  const moved = objects.map((each) =>
    each.metadata.namespace === 'n'
      ? { ...each, metadata: { ...each.metadata, namespace: 'kube-system' } }
      : each,
  );
  const { read, readText } = cluster(moved, { log });
  return renderScan(await scan(read, 'kube-system', NOW, readText));
}

type Options = Parameters<typeof app>[1];

const coredns = (options: Options, generation = 1) => [
  ...app('coredns', { replicas: 1, ...options }),
  make(DEPLOYMENTS, 'coredns', {}, { generation, labels: { 'kubernetes.io/bootstrapping': 'true' } }),
  make(PODS, 'coredns-0', {}, { labels: { 'k8s-app': 'kube-dns' } }),
];

const staticPod = (options: Options) => [
  ...app('coredns', { replicas: 1, ...options }).filter(({ kind }) => kind === PODS),
  make(PODS, 'coredns-0', {}, { annotations: { 'kubelab.dev/member': 'etcd-1' }, ...owned('Node', 'up') }),
];

const unscheduled = (message: string): Options => ({
  spec: { nodeName: undefined },
  pod: {
    status: {
      phase: 'Pending',
      conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
    },
  },
});

test("WHY-4 the addresses in the control plane's commands are not taken for those of Services", async () => {
  const command = ['x', '--issuer=https://coredns.kube-system.svc', '--peers=https://etcd-1:2380'];
  const options = { container: { command }, spec: { hostNetwork: true, dnsPolicy: 'ClusterFirst' } };
  assert.match(
    await scanned(staticPod(options)),
    /^Kubernetes reports no problem in namespace kube-system\.\n/,
  );
  assert.match(await scanned(app('mine', options)), /Correct the address/);
});

test("the control plane's connection errors only count if they go on after its first minute", async () => {
  const pod = (seconds: number) => staticPod({ status: { state: { running: { startedAt: ago(seconds) } } } });
  const log = [40, 30, 20]
    .map((seconds) => `${ago(seconds)} failed to reach the API server: timed out\n`)
    .join('');
  assert.match(await scanned(pod(50), log), /^Kubernetes reports no problem in namespace kube-system\.\n/);
  assert.match(await scanned(pod(300), log), /keeps logging errors/);
});

/** Each row has a fault, a log, and the edit that fixes it in a user's own workload. */
const FAULTS: readonly (readonly [Options, string, RegExp])[] = [
  [{ status: { ...CRASHED, state: exit(5, { reason: 'OOMKilled' }) } }, '', /Raise `resources/],
  [{ status: { ...CRASHED, state: exit(5, { exitCode: 0 }) } }, '', /Give it a command/],
  [{ status: CRASHED, spec: { dnsPolicy: 'Default' } }, 'lookup a: no such host', /Set `dnsPolicy/],
  [{ status: { ready: false, started: true } }, '', /Check the probe's port/],
  [unscheduled('0/1 nodes are available: 1 Insufficient cpu.'), '', /Lower the pod's/],
];
const PROBE = event(
  'coredns-0',
  'Unhealthy',
  'Readiness probe failed: HTTP probe failed with statuscode: 503',
);

test("WHY-4 an edit is suggested for a user's workload, but not for one that is as kubelab created it", async () => {
  for (const [options, log, edit] of FAULTS) {
    assert.match(await scanned([...app('coredns', { replicas: 1, ...options }), PROBE], log), edit);
    const text = await scanned([...coredns(options), PROBE], log);
    assert.match(
      text,
      /Next: Deployment coredns has not changed since kubelab created it, so do not edit it/,
    );
    assert.doesNotMatch(text, edit);
  }
});

test('WHY-4 if the user may have edited the object, the edit is only suggested for that case', async () => {
  for (const [options, log, edit] of FAULTS.slice(0, -1))
    for (const objects of [coredns(options, 2), staticPod(options)]) {
      const [before = '', after = ''] = (await scanned([...objects, PROBE], log)).split('If you have:');
      assert.match(before, /If you have not edited it, leave it as it is/);
      assert.doesNotMatch(before, edit);
      assert.match(after, edit);
    }
});

test('WHY-4 steps that change something else are kept', async () => {
  const pending = coredns(unscheduled('0/1 nodes are available: 1 node(s) were unschedulable.'));
  assert.match(
    await scanned([...pending, node('up', { unschedulable: true })]),
    /do not edit it.*`kubectl uncordon up`/,
  );
  assert.match(await scanned(coredns({ status: CRASHED })), /Next: Read `kubectl -n kube-system logs/);
});

test('WHY-4 the selector of kube-dns is not blamed if its pods have been deleted', async () => {
  const dns = (time: string) => [
    make(
      SERVICES,
      'kube-dns',
      { spec: { selector: { 'k8s-app': 'kube-dns' } } },
      { managedFields: [{ time }] },
    ),
    make(SLICES, 'dns', { endpoints: [] }),
  ];
  assert.match(await scanned(dns(ago(900))), /Service kube-dns has not changed since kubelab created it/);
  assert.match(await scanned(dns(ago(200))), /If you have not edited it/);
});
