import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getCondition, Node, Pod, type Taint, type Toleration } from '@kubelab/api';
import { type Harness, podSpec, startHarness } from '../testing/harness.ts';
import { taintEvictionController } from './controller.ts';

const UNREACHABLE: Taint = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' };
const forMinutes = (minutes: number): Toleration => ({
  key: UNREACHABLE.key,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 60 * minutes,
});

function start(taints: Taint[], tolerations: Toleration[], gracefulPods = false): Promise<Harness> {
  return startHarness((deps) => [taintEvictionController(deps)], {
    gracefulPods,
    prepare(client) {
      client.seed(Node, { metadata: { name: 'n1' }, spec: { taints } });
      client.seed(Pod, {
        metadata: { name: 'web', namespace: 'default' },
        spec: { ...podSpec, nodeName: 'n1', tolerations },
      });
    },
  });
}

test('TE-1 a pod is evicted only when its node gets a taint that it does not tolerate', async (t) => {
  const { client, pass, quiet, stop } = await start([], []);
  t.after(stop);
  await pass(60_000);
  assert.equal(client.objects(Pod).length, 1);
  client.mutate(Node, 'n1', ({ spec }) => {
    spec.taints = [UNREACHABLE];
  });
  await quiet();
  assert.equal(client.objects(Pod).length, 0);
});

test('TE-2 tolerationSeconds count from when the controller first saw the taint', async (t) => {
  // The controller ignores `timeAdded`, which may be long before the controller started.
  const { client, pass, stop } = await start(
    [{ ...UNREACHABLE, timeAdded: '2001-01-01T00:00:00Z' }],
    [forMinutes(5)],
  );
  t.after(stop);
  await pass(4 * 60_000);
  assert.equal(client.objects(Pod).length, 1);
  await pass(2 * 60_000);
  assert.equal(client.objects(Pod).length, 0);
});

test('TE-2 editing tolerationSeconds does not move an eviction, but removing the limit cancels it', async (t) => {
  const { tolerationSeconds: _, ...unlimited } = forMinutes(5);
  for (const [edited, left] of [
    [forMinutes(60), 0],
    [forMinutes(0), 0],
    [unlimited, 1],
  ] as const) {
    const { client, pass, stop } = await start([UNREACHABLE], [forMinutes(5)]);
    t.after(stop);
    await pass(60_000);
    client.mutate(Pod, 'default/web', ({ spec }) => void (spec.tolerations = [edited]));
    await pass(3 * 60_000);
    assert.equal(client.objects(Pod).length, 1);
    await pass(2 * 60_000);
    assert.equal(client.objects(Pod).length, left);
  }
});

test('the toleration for unreachable nodes applies as soon as a NotReady node becomes unreachable', async (t) => {
  const key = 'node.kubernetes.io/not-ready';
  const dedicated = { key: 'dedicated', effect: 'NoExecute' };
  const { client, quiet, stop } = await start(
    [dedicated, { ...UNREACHABLE, key }],
    [dedicated, { ...forMinutes(5), key }, forMinutes(0)],
  );
  t.after(stop);
  client.mutate(Node, 'n1', ({ spec }) => void (spec.taints = [dedicated, UNREACHABLE]));
  await quiet();
  assert.equal(client.objects(Pod).length, 0);
});

const podNames = ({ client }: Harness) => client.objects(Pod).map(({ metadata }) => metadata.name);
const messages = ({ events }: Harness) => events.map(({ message }) => message);

test('a pod is evicted if it is created on, or bound to, a node that is already tainted', async (t) => {
  const harness = await start([UNREACHABLE], [forMinutes(5)]);
  const { client, quiet, stop } = harness;
  t.after(stop);
  client.seed(Pod, {
    metadata: { name: 'created', namespace: 'default' },
    spec: { ...podSpec, nodeName: 'n1' },
  });
  client.seed(Pod, { metadata: { name: 'bound', namespace: 'default' }, spec: podSpec });
  await quiet();
  assert.deepEqual(podNames(harness), ['web', 'bound']);

  client.mutate(Pod, 'default/bound', ({ spec }) => void (spec.nodeName = 'n1'));
  await quiet();
  assert.deepEqual(podNames(harness), ['web']);
});

test('the pods of a node that registers with a NoExecute taint are evicted', async (t) => {
  const harness = await start([], []);
  t.after(harness.stop);
  harness.client.removeNow(Node, 'n1');
  harness.client.seed(Node, { metadata: { name: 'n1' }, spec: { taints: [UNREACHABLE] } });
  await harness.quiet();
  assert.deepEqual(podNames(harness), []);
});

test('a pod is evicted once, exactly when its toleration ends, with the condition DisruptionTarget', async (t) => {
  const harness = await start([UNREACHABLE], [forMinutes(5)], true);
  const { client, pass, stop } = harness;
  t.after(stop);
  const touchTaints = (key: string) =>
    client.mutate(Node, 'n1', ({ spec }) => void spec.taints?.push({ key, effect: 'NoSchedule' }));

  await pass(5 * 60_000 - 1);
  touchTaints('before');
  await pass(0);
  assert.deepEqual(client.writes(), []);

  await pass(1);
  const { metadata, status } = client.find(Pod, 'default/web') ?? {};
  assert.ok(metadata?.deletionTimestamp);
  assert.equal(getCondition(status?.conditions, 'DisruptionTarget')?.reason, 'DeletionByTaintManager');

  touchTaints('after');
  await pass(6 * 60_000);
  assert.deepEqual(messages(harness), ['Marking for deletion Pod default/web']);
});

test('TE-2 removing the taint cancels the eviction, and a new taint starts a new countdown', async (t) => {
  const harness = await start([UNREACHABLE], [forMinutes(5)]);
  const { client, pass, stop } = harness;
  t.after(stop);
  await pass(4 * 60_000);
  for (const taints of [[], [{ key: 'other', effect: 'NoSchedule' }], [UNREACHABLE]]) {
    client.mutate(Node, 'n1', ({ spec }) => void (spec.taints = taints));
    await pass(0);
  }

  await pass(4 * 60_000);
  assert.deepEqual(messages(harness), ['Cancelling deletion of Pod default/web']);
  await pass(60_000);
  assert.deepEqual(podNames(harness), []);
});

test('TE-2 a pod that is recreated with the same name gets its whole toleration', async (t) => {
  const harness = await start([UNREACHABLE], [forMinutes(5)]);
  const { client, pass, stop } = harness;
  t.after(stop);
  await pass(4 * 60_000);
  // The watch misses the deletion, as it does after a relist.
  client.mutate(Pod, 'default/web', ({ metadata }) => void (metadata.uid = 'new'));

  await pass(4 * 60_000);
  assert.deepEqual(podNames(harness), ['web']);
});

test('TE-2 only a NoExecute taint for an unreachable node changes the length of a running countdown', async (t) => {
  const other = { key: 'other', effect: 'NoExecute' };
  const harness = await start([other], [{ ...forMinutes(5), ...other }]);
  const { client, pass, stop } = harness;
  t.after(stop);
  client.mutate(Pod, 'default/web', ({ spec }) => void (spec.tolerations = [{ ...forMinutes(1), ...other }]));
  client.mutate(Node, 'n1', ({ spec }) => void spec.taints?.push({ ...UNREACHABLE, effect: 'NoSchedule' }));

  await pass(4 * 60_000);
  assert.deepEqual(podNames(harness), ['web']);
});

test('an eviction is cancelled as soon as the pod tolerates the taint without a limit', async (t) => {
  const harness = await start([UNREACHABLE], [forMinutes(5)]);
  t.after(harness.stop);
  harness.client.mutate(Pod, 'default/web', ({ spec }) => void (spec.tolerations = [{ operator: 'Exists' }]));
  await harness.quiet();
  assert.deepEqual(messages(harness), ['Cancelling deletion of Pod default/web']);
});
