import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, getCondition, Node, Pod } from '@kubelab/api';
import { failing, type FakeKubeClient } from '@kubelab/client/testing';
import { podSpec, startHarness } from '../testing/harness.ts';
import { podGcController } from './controller.ts';

const start = (prepare: (client: FakeKubeClient) => void, terminatedThreshold = 2) =>
  startHarness(
    (deps) => [
      podGcController(deps, {
        'terminated-pod-gc-threshold': terminatedThreshold,
        'orphaned-pod-quarantine': 40_000,
      }),
    ],
    {
      prepare,
      gracefulPods: true,
    },
  );
const names = (client: FakeKubeClient) => client.objects(Pod).map(({ metadata }) => metadata.name);
const pod = (name: string, nodeName?: string, more: object = {}) => ({
  metadata: { name, namespace: 'default', creationTimestamp: `2026-01-01T00:00:0${name.at(-1)}Z`, ...more },
  spec: nodeName === undefined ? podSpec : { ...podSpec, nodeName },
});

test('pods on a missing node are marked Failed with DisruptionTarget and deleted after --orphaned-pod-quarantine', async (t) => {
  const { client, pass, stop } = await start((fake) => {
    fake.seed(Node, { metadata: { name: 'node-1' }, spec: {} });
    fake.seed(Pod, pod('p1', 'node-1'), pod('p2', 'gone'));
  });
  t.after(stop);
  await pass(39_000);
  assert.deepEqual(names(client), ['p1', 'p2']);
  client.clearActions();
  await pass(2_000);
  assert.deepEqual(names(client), ['p1']);
  const said = client.writes().find(({ subresource }) => subresource === 'status')?.body as Pod;
  assert.equal(said.status?.phase, 'Failed');
  assert.equal(getCondition(said.status?.conditions, 'DisruptionTarget')?.reason, 'DeletionByPodGC');
});

test('pods with schedulerName kubelab-members are not garbage collected, although their Node does not exist', async (t) => {
  const { client, pass, stop } = await start((fake) => {
    const { spec, ...member } = pod('p1', 'control-plane');
    fake.seed(Pod, { ...member, spec: { ...spec, schedulerName: 'kubelab-members' } });
  });
  t.after(stop);
  await pass(120_000);
  assert.deepEqual(names(client), ['p1']);
});

test('PGC-1 a node that is missing only from the cache keeps its pods', async (t) => {
  const { client, pass, stop } = await start((fake) => {
    fake.seed(Pod, pod('p1', 'hidden'));
    fake.intercept(({ verb, resource }) =>
      verb === 'get' && resource === 'nodes' ? errors.serviceUnavailable('try later') : undefined,
    );
  });
  t.after(stop);
  await pass(120_000);
  assert.deepEqual(names(client), ['p1']);
});

test('pod GC deletes terminating pods that have no node, and the oldest finished pods in excess of the threshold', async (t) => {
  const ended = { status: { phase: 'Succeeded' } };
  const { client, pass, stop } = await start((fake) => {
    fake.seed(Node, { metadata: { name: 'n' }, spec: {} });
    fake.seed(Pod, pod('p0', undefined, { deletionTimestamp: '2026-01-01T00:00:00Z' }));
    for (const name of ['p3', 'p1', 'p4', 'p2']) fake.seed(Pod, { ...pod(name, 'n'), ...ended });
  });
  t.after(stop);
  await pass(20_000);
  assert.deepEqual(names(client).toSorted(), ['p3', 'p4']);
});

const node = (name: string) => ({ metadata: { name }, spec: {} });

test('the pod of a deleted node is removed exactly when the quarantine ends', async (t) => {
  const { client, pass, stop } = await start((fake) => {
    fake.seed(Node, node('n'));
    fake.seed(Pod, pod('p1', 'n'));
  });
  t.after(stop);
  await pass(45_000);
  client.removeNow(Node, 'n');
  await pass(0);

  await pass(39_999);
  assert.deepEqual(names(client), ['p1']);
  await pass(1);
  assert.deepEqual(names(client), []);
});

test('the quarantine is shorter than the sweep period if --orphaned-pod-quarantine says so', async (t) => {
  const flags = { 'terminated-pod-gc-threshold': 0, 'orphaned-pod-quarantine': 3_000 };
  const { client, pass, stop } = await startHarness((deps) => [podGcController(deps, flags)]);
  t.after(stop);
  client.seed(Pod, pod('p1', 'gone'));
  await pass(22_999);
  assert.deepEqual(names(client), ['p1']);
  await pass(1);
  assert.deepEqual(names(client), []);
});

test('a node that returns and disappears again gets a whole new quarantine', async (t) => {
  const { client, pass, stop } = await start((fake) => void fake.seed(Pod, pod('p1', 'n')));
  t.after(stop);
  client.seed(Node, node('n'));
  await pass(30_000);
  client.removeNow(Node, 'n');
  await pass(0);

  await pass(39_000);
  assert.deepEqual(names(client), ['p1']);
});

test('running and pending pods are never collected, and cause no API requests', async (t) => {
  const { client, pass, stop } = await start((fake) => {
    fake.seed(Node, node('n'));
    fake.seed(Pod, pod('p1'), pod('p2', 'n'), pod('p3', 'n'));
  }, 1);
  t.after(stop);
  client.clearActions();
  await pass(120_000);
  assert.deepEqual([names(client), client.actions], [['p1', 'p2', 'p3'], []]);
});

test('--terminated-pod-gc-threshold 1 keeps one finished pod, and 0 keeps all', async (t) => {
  for (const [threshold, left] of [
    [1, ['p2']],
    [0, ['p1', 'p2']],
  ] as const) {
    const { client, stop } = await start((fake) => {
      for (const name of ['p1', 'p2']) fake.seed(Pod, { ...pod(name), status: { phase: 'Failed' } });
    }, threshold);
    t.after(stop);
    assert.deepEqual(names(client), left);
  }
});

test('a deleted pod that was never scheduled is marked Failed, but not as disrupted', async (t) => {
  const { client, stop } = await start((fake) => {
    fake.seed(
      Pod,
      pod('p1', undefined, { deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: ['example.com/a'] }),
    );
  });
  t.after(stop);
  const { phase, conditions } = client.find(Pod, 'default/p1')?.status ?? {};
  assert.deepEqual([phase, conditions], ['Failed', undefined]);
});

test('a failed deletion is retried before the next sweep', async (t) => {
  const { client, pass, stop } = await start((fake) => {
    fake.seed(Pod, pod('p1', undefined, { deletionTimestamp: '2026-01-01T00:00:00Z' }));
    fake.intercept(failing({ verb: 'delete' }));
  });
  t.after(stop);
  await pass(1_000);
  assert.deepEqual(names(client), []);
});

test("the pod of one of the lab's own processes stays when other pods on its missing node are collected", async (t) => {
  const { client, pass, stop } = await start((fake) => {
    const { spec, ...member } = pod('p1', 'gone');
    fake.seed(Pod, { ...member, spec: { ...spec, schedulerName: 'kubelab-members' } }, pod('p2', 'gone'));
  });
  t.after(stop);
  await pass(41_000);
  assert.deepEqual(names(client), ['p1']);
});
