import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Node, Pod } from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock as clock, seededRandom, silentLogger as log } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createKubelet } from '../index.ts';
import { nodeFacts } from '../machine/node-facts.ts';
import { PodCidrFile } from '../machine/pod-cidr.ts';
import { readMachine, systemInfo } from '../machine/system-info.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { NODE_NAME, testFlags, testPod } from '../testing/test-kubelet.ts';

test('createKubelet still works with the options and the Runtime interface of earlier releases', async (t) => {
  const client = new FakeKubeClient({ clock, gracefulPods: true });
  const rootDir = await mkdtemp(join(tmpdir(), 'kubelet-test-'));
  const podCidr = new PodCidrFile(undefined);
  await podCidr.set('10.244.1.0/24');
  const runtime = new HollowRuntime({ clock, podCidr: () => podCidr.cidr });
  // Emulate the `Runtime` interface of the published release, in which `version()` resolves to an object and the newer methods do not
  // exist.
  const unconfined: unknown[] = [];
  const createContainer = runtime.createContainer.bind(runtime);
  runtime.createContainer = (sandboxId, config) => {
    unconfined.push(Reflect.get(config.security, 'seccompUnconfined'));
    return createContainer(sandboxId, config);
  };
  Object.assign(runtime, {
    version: () => Promise.resolve({ runtime: 'old://1', os: 'linux', arch: 'amd64' }),
    nodeStats: undefined,
    imagePath: undefined,
    containerDiskBytes: undefined,
  });
  const reasons: string[] = [];
  const kubelet = createKubelet({
    client,
    clock,
    log,
    runtime,
    podCidr,
    rootDir,
    imageSources: [],
    ownPaths: [rootDir],
    informers: createInformerFactory(client, { clock, log, random: seededRandom(1) }),
    events: { event: (_about, _type, reason) => void reasons.push(reason) },
    system: await systemInfo(),
    nodeName: NODE_NAME,
    nodeIp: '192.0.2.1',
    port: 10250,
    labels: { zone: 'a' },
    kubeletVersion: 'v1.36.7',
    capacity: { cpu: '4', memory: '4Gi', pods: '110' },
    allocatable: { cpu: '3', memory: '4Gi', pods: '110' },
    clusterDns: ['10.96.0.10'],
    clusterDomain: 'cluster.local',
    clusterCidr: '10.244.0.0/16',
    leaseDurationMs: 4000,
    statusUpdateMs: 1000,
    manageNetwork: false,
    serializeImagePulls: false,
    maxParallelStarts: 4,
  });
  const stop = new AbortController();
  const running = kubelet
    .run(stop.signal)
    .catch((error: unknown) => assert.ok(stop.signal.aborted, String(error)));
  t.after(async () => {
    stop.abort(new Error('test over'));
    await running;
    runtime.close();
    await rm(rootDir, { recursive: true, force: true });
  });
  await client.create(Pod, testPod('web'));
  await eventually('the pod runs', () => client.objects(Pod)[0]?.status?.phase === 'Running');
  const { metadata, status } = await client.get(Node, { name: NODE_NAME });
  assert.deepEqual(
    [metadata.labels?.['zone'], status?.allocatable?.['cpu'], status?.nodeInfo?.kubeletVersion],
    ['a', '3', 'v1.36.7'],
  );
  await eventually(
    'the version is reported',
    () => client.objects(Node)[0]?.status?.nodeInfo?.containerRuntimeVersion === 'old://1',
  );
  assert.deepEqual(unconfined, [true]);
  assert.equal(kubelet.pods.pods().length, 1);
  assert.ok(reasons.includes('Started'));
  assert.equal((await kubelet).pods, kubelet.pods);
});

async function optionsWithFlags(t: TestContext, changed: Parameters<typeof testFlags>[0] = {}) {
  const rootDir = await mkdtemp(join(tmpdir(), 'kubelet-test-'));
  t.after(() => rm(rootDir, { recursive: true, force: true }));
  const flags = testFlags({ 'root-dir': rootDir, 'hostname-override': NODE_NAME, ...changed });
  const podCidr = new PodCidrFile(undefined);
  const runtime = new HollowRuntime({ clock, podCidr: () => podCidr.cidr });
  const facts = nodeFacts(flags, await readMachine(flags), runtime);
  const client = new FakeKubeClient({ clock });
  return { flags, facts, client, runtime, imageSources: [], podCidr, clock, log, random: seededRandom(1) };
}

test('createKubelet accepts flags and facts, and resolves to a kubelet that registers its node', async (t) => {
  const options = await optionsWithFlags(t);
  const kubelet = await createKubelet(options);
  const stop = new AbortController();
  await kubelet
    .run(stop.signal, () => stop.abort())
    .catch((error: unknown) => assert.ok(stop.signal.aborted, String(error)));
  assert.equal(options.client.objects(Node)[0]?.metadata.name, NODE_NAME);
});

test("an optional part's invalid flag is reported both by run and by awaiting the kubelet", async (t) => {
  const kubelet = createKubelet(await optionsWithFlags(t, { 'cpu-manager-policy': 'fast' }));
  await assert.rejects(kubelet.run(t.signal), /--cpu-manager-policy/);
  // A caller that never awaits the kubelet must not get an unhandled rejection.
  await clock.sleep(1);
  await assert.rejects(kubelet, /--cpu-manager-policy/);
});
