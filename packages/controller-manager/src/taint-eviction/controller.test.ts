import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node, Pod, type Taint, type Toleration } from '@kubelab/api';
import { type Harness, podSpec, startHarness } from '../testing/harness.ts';
import { taintEvictionController } from './controller.ts';

const UNREACHABLE: Taint = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' };
const forMinutes = (minutes: number): Toleration => ({
  key: UNREACHABLE.key,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 60 * minutes,
});

function start(taints: Taint[], tolerations: Toleration[]): Promise<Harness> {
  return startHarness((deps) => [taintEvictionController(deps)], {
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
  const { client, quiet, stop } = await start(
    [{ ...UNREACHABLE, key }],
    [{ ...forMinutes(5), key }, forMinutes(0)],
  );
  t.after(stop);
  client.mutate(Node, 'n1', ({ spec }) => void (spec.taints = [UNREACHABLE]));
  await quiet();
  assert.equal(client.objects(Pod).length, 0);
});
