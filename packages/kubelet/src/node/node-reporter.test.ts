import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { Event, getCondition, Node } from '@kubelab/api';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { NODE_NAME, startTestKubelet } from '../testing/test-kubelet.ts';

async function setUp(t: TestContext, isHollow = true) {
  const clock = new FakeClock();
  const runtime = new HollowRuntime({ clock, podCidr: () => '10.244.1.0/24' });
  Object.assign(runtime, { isHollow });
  const gate = { wait: () => Promise.resolve() };
  const gated =
    <T>(call: () => Promise<T>) =>
    () =>
      gate.wait().then(call);
  const image = { id: 'i', names: ['web:1'], digests: ['web@sha256:1'], sizeBytes: 1, user: '' };
  runtime.version = gated(runtime.version.bind(runtime));
  runtime.listStates = gated(runtime.listStates.bind(runtime));
  runtime.listImages = gated(async () => [image]);
  const { client, stop } = await startTestKubelet({ clock, runtime });
  t.after(() => Promise.all([stop(), clock.advance(60_000)]));
  const node = () => client.find(Node, NODE_NAME);
  const ready = () => getCondition(node()?.status?.conditions, 'Ready');
  await eventually('the node is Ready', () => ready()?.status === 'True');
  return { client, clock, gate, node, ready };
}

test('a node is NotReady while its runtime hangs, and still lists its images', async (t) => {
  const { clock, gate, node, ready } = await setUp(t);
  const hang = Promise.withResolvers<void>();
  gate.wait = () => hang.promise;
  await clock.advance(45_000);
  assert.partialDeepStrictEqual(ready(), { status: 'False', message: 'container runtime is down' });
  assert.deepEqual(node()?.status?.images, [{ names: ['web@sha256:1', 'web:1'], sizeBytes: 1 }]);
  assert.equal(node()?.status?.nodeInfo?.containerRuntimeVersion, 'hollow://Unknown');
  hang.resolve();
  await clock.advance(2_000);
  assert.equal(ready()?.status, 'True');
});

test('a runtime that takes 25 s for every response does not change the Node', async (t) => {
  const { clock, gate, node } = await setUp(t);
  const before = node();
  gate.wait = () => clock.sleep(25_000);
  await clock.advance(120_000);
  assert.deepEqual(node(), before);
});

test('a failed status update is not reported as a start of the kubelet', async (t) => {
  const { client, clock } = await setUp(t);
  const errors = [new Error('connection reset')];
  client.intercept(async ({ verb }) => (verb === 'patch' ? errors.pop() : undefined));
  await clock.advance(320_000);
  assert.deepEqual(errors, []);
  const starts = client.objects(Event).filter(({ reason }) => reason === 'Starting');
  assert.deepEqual(
    starts.map(({ count }) => count),
    [1],
  );
});

test('the labels for the operating system and architecture are restored', async (t) => {
  const { client, clock, node } = await setUp(t, false);
  client.mutate(Node, NODE_NAME, ({ metadata }) => {
    metadata.labels = {};
  });
  await eventually('it has labels', async () => {
    await clock.advance(10_000);
    return node()?.metadata.labels?.['kubernetes.io/os'] === 'linux';
  });
  assert.equal(node()?.metadata.labels?.['kubernetes.io/arch'], 'amd64');
});
