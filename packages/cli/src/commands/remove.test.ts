import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { ignoring, Node, PersistentVolume, PersistentVolumeClaim, Pod } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { vacate } from './remove.ts';

const CLAIM = { namespace: 'default', name: 'keep' };
const KEEP = { force: false, timeout: 0, 'delete-data': false };
const DELETE = { ...KEEP, 'delete-data': true };
const on = (key: string, value: string) => ({
  nodeAffinity: {
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }] },
  },
});
const ON_NODE = on('kubernetes.io/hostname', 'node-2');

async function cluster(phase: string, spec: object, hasPod = false): Promise<FakeKubeClient> {
  const client = new FakeKubeClient();
  for (const name of ['node-1', 'node-2'])
    await client.create(Node, { metadata: { name, labels: { disk: name, zone: 'a' } }, spec: {} });
  await client.create(PersistentVolumeClaim, { metadata: CLAIM, spec: {} });
  await client.create(PersistentVolume, { metadata: { name: 'pv' }, spec: { claimRef: CLAIM, ...spec } });
  await client.patch(
    PersistentVolume,
    { name: 'pv' },
    { status: { phase } },
    { type: 'merge', subresource: 'status' },
  );
  const volumes = [{ name: 'd', persistentVolumeClaim: { claimName: CLAIM.name } }];
  // The finalizer blocks the drain.
  const metadata = { ...CLAIM, finalizers: ['example.com/hold'] };
  if (hasPod) await client.create(Pod, { metadata, spec: { nodeName: 'node-2', containers: [], volumes } });
  return client;
}

const claimCount = async (client: FakeKubeClient) => (await client.list(PersistentVolumeClaim)).items.length;

suite('removing a node with local volumes', () => {
  test("removing a node is rejected if it has the only copy of a volume's data, even an unclaimed or hostPath volume", async () => {
    const retained = { ...ON_NODE, persistentVolumeReclaimPolicy: 'Retain' };
    for (const [client, name] of [
      [await cluster('Released', retained), 'volume pv'],
      [await cluster('Available', ON_NODE), 'volume pv'],
      [await cluster('Bound', on('disk', 'node-2')), 'default/keep'],
      [await cluster('Bound', { hostPath: { path: '/data' } }, true), 'default/keep'],
    ] as const)
      await assert.rejects(vacate(client, 'node-2', KEEP), {
        message: `the data of ${name} is stored only on node-2`,
      });
  });

  test('a node with a volume can be removed if other nodes also have the data, or if the volume is being deleted', async () => {
    const deleted = { ...ON_NODE, persistentVolumeReclaimPolicy: 'Delete' };
    for (const client of [await cluster('Bound', on('zone', 'a')), await cluster('Released', deleted)])
      assert.deepEqual(await vacate(client, 'node-2', KEEP), []);
  });

  test('removing a node deletes the PVCs of its local volumes only after the drain has succeeded', async () => {
    const [held, free] = [await cluster('Bound', ON_NODE, true), await cluster('Bound', ON_NODE)];
    await assert.rejects(vacate(held, 'node-2', DELETE), /still on node-2.*no PVC was deleted/);
    await vacate(free, 'node-2', DELETE);
    assert.deepEqual([await claimCount(held), await claimCount(free)], [1, 0]);
  });

  test("removing a node does not delete a new PVC that has the same name as a released volume's old claim", async () => {
    const client = await cluster('Released', { ...ON_NODE, persistentVolumeReclaimPolicy: 'Retain' });
    assert.equal((await vacate(client, 'node-2', DELETE)).length, 1);
    assert.equal(await claimCount(client), 1);
  });
});

test('a repeated removal deletes the volumes that the interrupted one had found', async () => {
  const client = await cluster('Bound', { hostPath: { path: '/data' } }, true);
  await assert.rejects(vacate(client, 'node-2', DELETE), /still on node-2/);
  await client.patch(Pod, CLAIM, { metadata: { finalizers: null } }, { type: 'merge' });
  await client.delete(Pod, CLAIM, { gracePeriodSeconds: 0 }).catch(ignoring('NotFound'));
  await assert.rejects(vacate(client, 'node-2', KEEP), /is stored only on node-2/);
  assert.equal((await vacate(client, 'node-2', DELETE)).length, 1);

  await client.patch(Node, { name: 'node-2' }, { spec: { unschedulable: null } }, { type: 'merge' });
  assert.deepEqual(await vacate(client, 'node-2', DELETE), []);
});

test('the drain does not wait for the pods of an unreachable node', async () => {
  const client = await cluster('Bound', {}, true);
  const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] };
  await client.patch(Node, { name: 'node-2' }, { status }, { type: 'merge', subresource: 'status' });
  assert.deepEqual(await vacate(client, 'node-2', KEEP), []);
});

test('a pod without a controller is lost only with --delete-data, and its node is not cordoned before', async () => {
  const client = await cluster('Bound', on('zone', 'a'), true);
  await assert.rejects(vacate(client, 'node-2', KEEP), /default\/keep has no controller/);
  assert.equal((await client.get(Node, { name: 'node-2' })).spec.unschedulable, undefined);
  await assert.rejects(vacate(client, 'node-2', DELETE), /still on node-2/);
});
