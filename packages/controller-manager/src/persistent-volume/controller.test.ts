import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type NewObject,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  type PersistentVolumeClaimSpec,
  type PersistentVolumeSpec,
  Pod,
  SELECTED_NODE,
  StorageClass,
} from '@kubelab/api';
import { REMOVE_FOLDERS } from '@kubelab/api/node-data';
import type { FakeKubeClient } from '@kubelab/client/testing';
import { type Harness, startHarness } from '../testing/harness.ts';
import { volumeExpandController } from '../volume-expand/controller.ts';
import { persistentVolumeBinder } from './controller.ts';
import { classes, NODE_DRIVER } from './provisioner.ts';

const volume = (name: string, spec: PersistentVolumeSpec = {}): NewObject<PersistentVolume> => ({
  metadata: { name },
  spec: {
    capacity: { storage: '5Gi' },
    accessModes: ['ReadWriteOnce'],
    persistentVolumeReclaimPolicy: 'Retain',
    hostPath: { path: '/mnt/data' },
    ...spec,
  },
  status: { phase: 'Available' },
});
const claim = (spec: PersistentVolumeClaimSpec = {}, name = 'data'): NewObject<PersistentVolumeClaim> => ({
  metadata: { name, namespace: 'default' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  status: { phase: 'Pending' },
});
const start = (prepare: (client: FakeKubeClient) => void): Promise<Harness> =>
  startHarness((deps) => [persistentVolumeBinder(deps), volumeExpandController(deps)], {
    prepare: (client) => {
      client.seed(StorageClass, ...classes);
      client.seed(Node, {
        metadata: { name: 'node-1', labels: { 'kubernetes.io/hostname': 'node-1' } },
        spec: {},
      });
      prepare(client);
    },
  });
const phases = ({ client }: Harness) => ({
  claims: client
    .objects(PersistentVolumeClaim)
    .map(({ metadata, spec, status }) => [metadata.name, status?.phase, spec?.volumeName]),
  volumes: client.objects(PersistentVolume).map(({ metadata, status }) => [metadata.name, status?.phase]),
});

test('a claim is bound to the smallest matching volume, and both become Bound', async (t) => {
  const harness = await start((client) => {
    client.seed(
      PersistentVolume,
      volume('large', { capacity: { storage: '10Gi' } }),
      volume('fits'),
      volume('small', { capacity: { storage: '500Mi' } }),
      volume('read-only', { capacity: { storage: '1Gi' }, accessModes: ['ReadOnlyMany'] }),
      volume('other-class', { capacity: { storage: '1Gi' }, storageClassName: 'fast' }),
    );
    client.seed(PersistentVolumeClaim, claim());
  });
  t.after(harness.stop);
  assert.deepEqual(phases(harness).claims, [['data', 'Bound', 'fits']]);
  const bound = harness.client.find(PersistentVolumeClaim, 'default/data');
  assert.equal(bound?.status?.capacity?.storage, '5Gi');
  assert.equal(harness.client.find(PersistentVolume, 'fits')?.spec?.claimRef?.uid, bound?.metadata.uid);
});

test('a volume with the Recycle policy is emptied by a pod, and then becomes available to other claims', async (t) => {
  const harness = await start((client) => {
    client.seed(PersistentVolume, volume('used', { persistentVolumeReclaimPolicy: 'Recycle' }));
    client.seed(PersistentVolumeClaim, claim({ storageClassName: '' }));
  });
  t.after(harness.stop);
  const { client } = harness;
  assert.deepEqual(phases(harness).claims, [['data', 'Bound', 'used']]);
  await client.delete(PersistentVolumeClaim, { namespace: 'default', name: 'data' });
  await harness.quiet();
  assert.deepEqual(phases(harness).volumes, [['used', 'Released']]);
  const [recycler] = client.objects(Pod);
  assert.ok(recycler);
  client.mutate(Pod, `${recycler.metadata.namespace}/${recycler.metadata.name}`, (pod) => {
    pod.status = { phase: 'Succeeded' };
  });
  await harness.quiet();
  assert.deepEqual(phases(harness).volumes, [['used', 'Available']]);
  assert.equal(client.find(PersistentVolume, 'used')?.spec?.claimRef, undefined);
  assert.equal(client.objects(Pod).length, 0);
});

test('a claim stays Pending until a matching volume is created', async (t) => {
  const harness = await start(
    (client) => void client.seed(PersistentVolumeClaim, claim({ storageClassName: '' })),
  );
  t.after(harness.stop);
  assert.equal(harness.events.at(-1)?.reason, 'FailedBinding');
  harness.client.seed(PersistentVolume, volume('late'));
  await harness.quiet();
  assert.deepEqual(phases(harness).claims, [['data', 'Bound', 'late']]);
});

test('PV-1 a volume reserved for one claim is not bound to another', async (t) => {
  const harness = await start((client) => {
    client.seed(PersistentVolume, volume('mine', { claimRef: { namespace: 'default', name: 'b' } }));
    client.seed(PersistentVolumeClaim, claim({}, 'a'), claim({ volumeName: 'mine' }, 'b'));
  });
  t.after(harness.stop);
  assert.deepEqual(phases(harness).claims, [
    ['a', 'Pending', undefined],
    ['b', 'Bound', 'mine'],
  ]);
});

test('PV-2 when a claim is deleted, its volume is released, deleted or made available as the reclaim policy says', async (t) => {
  const harness = await start((client) => {
    client.seed(PersistentVolume, volume('kept'));
    client.seed(PersistentVolumeClaim, claim(), claim({ storageClassName: 'shared' }, 'made'));
  });
  t.after(harness.stop);
  assert.deepEqual(
    phases(harness).claims.map(([, phase]) => phase),
    ['Bound', 'Bound'],
  );
  const made = harness.client.find(PersistentVolumeClaim, 'default/made')?.spec?.volumeName;
  for (const name of ['data', 'made']) harness.client.removeNow(PersistentVolumeClaim, `default/${name}`);
  await harness.quiet();
  assert.deepEqual(phases(harness).volumes, [['kept', 'Released']]);
  assert.equal(harness.client.find(Node, 'node-1')?.metadata.annotations?.[REMOVE_FOLDERS], `shared/${made}`);
});

test('the "standard" StorageClass waits for the first consumer, then provisions an expandable volume on its node', async (t) => {
  const wanted = claim({ storageClassName: 'standard' });
  const harness = await start((client) => void client.seed(PersistentVolumeClaim, wanted));
  t.after(harness.stop);
  assert.deepEqual(phases(harness), { claims: [['data', 'Pending', undefined]], volumes: [] });
  assert.equal(harness.events.at(-1)?.reason, 'WaitForFirstConsumer');
  harness.client.mutate(PersistentVolumeClaim, 'default/data', ({ metadata }) => {
    metadata.annotations = { 'volume.kubernetes.io/selected-node': 'node-1' };
  });
  await harness.quiet();
  const [made] = harness.client.objects(PersistentVolume);
  assert.equal(made?.status?.phase, 'Bound');
  assert.deepEqual(made.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values, [
    'node-1',
  ]);
  harness.client.mutate(PersistentVolumeClaim, 'default/data', ({ spec }) => {
    if (spec?.resources !== undefined) spec.resources.requests = { storage: '3Gi' };
  });
  await harness.quiet();
  const grown = harness.client.find(PersistentVolumeClaim, 'default/data');
  assert.equal(grown?.status?.capacity?.storage, '3Gi');
});

test('EXPAND-1 a volume does not shrink when its claim requests less than its capacity', async (t) => {
  const harness = await start((client) => {
    client.seed(PersistentVolume, volume('large'));
    client.seed(PersistentVolumeClaim, claim());
  });
  t.after(harness.stop);
  assert.equal(harness.client.find(PersistentVolume, 'large')?.spec?.capacity?.storage, '5Gi');
});

test('a claim becomes Lost when its volume is deleted', async (t) => {
  const harness = await start((client) => {
    client.seed(PersistentVolume, volume('gone'));
    client.seed(PersistentVolumeClaim, claim());
  });
  t.after(harness.stop);
  harness.client.removeNow(PersistentVolume, 'gone');
  await harness.quiet();
  assert.deepEqual(phases(harness).claims, [['data', 'Lost', 'gone']]);
});

test('a Lost claim no longer reports the capacity and access modes of its volume', async (t) => {
  const { client, quiet, stop } = await start((fake) => {
    fake.seed(PersistentVolume, volume('only'));
    fake.seed(PersistentVolumeClaim, claim());
  });
  t.after(stop);
  client.removeNow(PersistentVolume, 'only');
  await quiet();
  assert.deepEqual(client.find(PersistentVolumeClaim, 'default/data')?.status, { phase: 'Lost' });
});

test('a WaitForFirstConsumer claim gets an event that names the unscheduled pod', async (t) => {
  const { client, events, pass, stop } = await start((fake) =>
    fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'standard' })),
  );
  t.after(stop);
  assert.equal(events.at(-1)?.reason, 'WaitForFirstConsumer');
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  client.seed(Pod, { metadata: { name: 'web', namespace: 'default' }, spec: { containers: [], volumes } });
  await pass(0);
  await pass(5000);
  assert.deepEqual(
    [events.at(-1)?.reason, events.at(-1)?.message],
    ['WaitForPodScheduled', 'waiting for pod web to be scheduled'],
  );
});

test("kubelab provisions local-path volumes unless kind's own provisioner is running", async (t) => {
  const { client, events, quiet, stop } = await start((fake) => {
    const containers = [{ name: 'main', image: 'rancher/local-path-provisioner:v0.0.31' }];
    fake.seed(Pod, { metadata: { name: 'provisioner', namespace: 'storage' }, spec: { containers } });
    fake.seed(StorageClass, { metadata: { name: 'local-path' }, provisioner: 'rancher.io/local-path' });
    fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'local-path' }));
  });
  t.after(stop);
  assert.deepEqual(client.objects(PersistentVolume), []);
  assert.equal(events.at(-1)?.reason, 'BuiltInAddonYielded');
  assert.match(events.at(-1)?.message ?? '', /pod storage\/provisioner runs rancher.io\/local-path/);
  client.removeNow(Pod, 'storage/provisioner');
  await quiet();
  assert.equal(client.find(PersistentVolumeClaim, 'default/data')?.status?.phase, 'Bound');
  assert.equal(client.objects(PersistentVolume)[0]?.spec?.csi?.driver, 'node.storage.kubelab.dev');
});

test("a class with minikube's provisioner gets volumes that any node can mount", async (t) => {
  const { client, stop } = await start((fake) => {
    fake.seed(StorageClass, { metadata: { name: 'quick' }, provisioner: 'k8s.io/minikube-hostpath' });
    fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'quick' }));
  });
  t.after(stop);
  assert.equal(client.find(PersistentVolumeClaim, 'default/data')?.status?.phase, 'Bound');
  const { csi, nodeAffinity } = client.objects(PersistentVolume)[0]?.spec ?? {};
  assert.deepEqual([csi?.driver, nodeAffinity], ['shared.storage.kubelab.dev', undefined]);
});

test('a local-path class rejects the access modes for several nodes, as the real provisioner does', async (t) => {
  for (const mode of ['ReadWriteMany', 'ReadOnlyMany']) {
    const { client, events, stop } = await start((fake) => {
      fake.seed(StorageClass, { metadata: { name: 'local-path' }, provisioner: 'rancher.io/local-path' });
      fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'local-path', accessModes: [mode] }));
    });
    t.after(stop);
    assert.deepEqual(client.objects(PersistentVolume), []);
    assert.match(events.at(-1)?.message ?? '', /"local-path": NodePath only supports ReadWriteOnce/);
  }
});

test('a claim with a data source or a selector gets a ProvisioningFailed event instead of an empty volume', async (t) => {
  const source = { kind: 'PersistentVolumeClaim', name: 'original' };
  const specs = { dataSource: source, dataSourceRef: source, selector: { matchLabels: { disk: 'ssd' } } };
  for (const [field, value] of Object.entries(specs)) {
    const { client, events, stop } = await start((fake) =>
      fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'shared', [field]: value })),
    );
    t.after(stop);
    assert.deepEqual(client.objects(PersistentVolume), []);
    assert.deepEqual(
      [events.at(-1)?.reason, events.at(-1)?.message],
      ['ProvisioningFailed', `kubelab does not implement spec.${field} for its built-in provisioners`],
    );
  }
});

test('with --bind-volumes=false, claims with the storage-provisioner annotation get a volume but stay Pending', async (t) => {
  const asked = claim({ storageClassName: 'shared' }, 'asked');
  const annotations = { 'volume.kubernetes.io/storage-provisioner': 'shared.storage.kubelab.dev' };
  const { client, stop } = await startHarness(
    (deps) => [persistentVolumeBinder(deps, { 'bind-volumes': false })],
    {
      prepare: (fake) => {
        fake.seed(StorageClass, ...classes);
        fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'shared' }, 'unmarked'));
        fake.seed(PersistentVolumeClaim, { ...asked, metadata: { ...asked.metadata, annotations } });
      },
    },
  );
  t.after(stop);
  assert.deepEqual(
    client.objects(PersistentVolume).map(({ spec }) => spec?.claimRef?.name),
    ['asked'],
  );
  assert.deepEqual(
    client.objects(PersistentVolumeClaim).map(({ status }) => status?.phase),
    ['Pending', 'Pending'],
  );
});

test('a claim without a class gets the default class if no volume matches, and an empty class is kept', async (t) => {
  const harness = await start((client) => {
    client.seed(PersistentVolume, volume('free', { accessModes: ['ReadWriteMany'] }));
    client.seed(
      PersistentVolumeClaim,
      claim({ accessModes: ['ReadWriteMany'] }, 'a'),
      claim({}, 'b'),
      claim({ storageClassName: '' }, 'c'),
    );
  });
  t.after(harness.stop);
  const names = harness.client.objects(PersistentVolumeClaim).map(({ spec }) => spec?.storageClassName);
  assert.deepEqual(names, [undefined, 'standard', '']);
});

test('a hostPath volume is never deleted, and a volume that was not emptied is not offered to other claims', async (t) => {
  const claimRef = { namespace: 'default', name: 'gone', uid: 'gone' };
  const recycle = { claimRef, persistentVolumeReclaimPolicy: 'Recycle' };
  const withoutPath = volume('no-recycler', {
    ...recycle,
    csi: { driver: 'disk.example.com', volumeHandle: 'h' },
  });
  delete withoutPath.spec?.hostPath;
  const harness = await start((client) =>
    client.seed(
      PersistentVolume,
      volume('host', { claimRef, persistentVolumeReclaimPolicy: 'Delete' }),
      withoutPath,
      volume('stuck', recycle),
    ),
  );
  t.after(harness.stop);
  const { client } = harness;
  const [recycler] = client.objects(Pod);
  assert.ok(recycler);
  client.mutate(Pod, `default/${recycler.metadata.name}`, (pod) => {
    pod.status = { phase: 'Failed' };
  });
  await harness.quiet();
  assert.deepEqual(phases(harness).volumes, [
    ['host', 'Failed'],
    ['no-recycler', 'Failed'],
    ['stuck', 'Failed'],
  ]);
  assert.deepEqual(
    client.objects(PersistentVolume).map(({ spec }) => spec?.claimRef),
    [claimRef, claimRef, claimRef],
  );
});

test('a volume whose claim is bound to another volume is freed, and not reclaimed', async (t) => {
  const harness = await start((client) => {
    const bound = claim({ volumeName: 'chosen' });
    client.seed(PersistentVolumeClaim, { ...bound, metadata: { ...bound.metadata, uid: 'data' } });
    const claimRef = { namespace: 'default', name: 'data', uid: 'data' };
    client.seed(
      PersistentVolume,
      volume('chosen', { claimRef }),
      volume('spare', { claimRef, persistentVolumeReclaimPolicy: 'Recycle' }),
    );
  });
  t.after(harness.stop);
  assert.deepEqual(phases(harness).volumes, [
    ['chosen', 'Bound'],
    ['spare', 'Available'],
  ]);
  assert.deepEqual(harness.client.objects(Pod), []);
});

const withMeta = <T extends { metadata: object }>(object: T, more: object): T => ({
  ...object,
  metadata: { ...object.metadata, ...more },
});
const messages = ({ events }: Harness, wanted: string) =>
  events.filter(({ reason }) => reason === wanted).map(({ message }) => message);

test('a claim that names its class in the annotation is provisioned and expanded by that class', async (t) => {
  const annotations = { 'volume.beta.kubernetes.io/storage-class': 'shared' };
  const { client, quiet, stop } = await start((fake) =>
    fake.seed(PersistentVolumeClaim, withMeta(claim(), { annotations })),
  );
  t.after(stop);
  client.mutate(PersistentVolumeClaim, 'default/data', ({ spec }) => {
    spec.resources = { requests: { storage: '2Gi' } };
  });
  await quiet();
  assert.equal(client.objects(PersistentVolume)[0]?.spec.storageClassName, 'shared');
  assert.equal(client.find(PersistentVolumeClaim, 'default/data')?.status?.capacity?.storage, '2Gi');
});

test('a claim with a selected node takes no free volume, and drops a node that no longer exists', async (t) => {
  const harness = await start((client) => {
    const spec = { storageClassName: 'standard' };
    client.seed(PersistentVolume, volume('elsewhere', spec));
    client.seed(PersistentVolumeClaim, withMeta(claim(spec), { annotations: { [SELECTED_NODE]: 'gone' } }));
  });
  t.after(harness.stop);
  assert.deepEqual(phases(harness).volumes, [['elsewhere', 'Available']]);
  assert.equal(
    harness.client.objects(PersistentVolumeClaim)[0]?.metadata.annotations?.[SELECTED_NODE],
    undefined,
  );
});

test('an Immediate class waits for a node in its allowed topologies', async (t) => {
  const { client, quiet, stop } = await start((fake) => {
    const allowedTopologies = [{ matchLabelExpressions: [{ key: 'disk', values: ['ssd'] }] }];
    fake.seed(StorageClass, { metadata: { name: 'ssd' }, provisioner: NODE_DRIVER, allowedTopologies });
    fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'ssd' }));
  });
  t.after(stop);
  assert.equal(client.objects(PersistentVolume).length, 0);
  client.mutate(Node, 'node-1', ({ metadata }) => (metadata.labels = { disk: 'ssd' }));
  await quiet();
  assert.equal(client.objects(PersistentVolume).length, 1);
});

test('a shared volume can only be used in the allowed topologies of its class', async (t) => {
  const { client, quiet, stop } = await start((fake) => {
    const allowedTopologies = [{ matchLabelExpressions: [{ key: 'disk', values: ['ssd'] }] }];
    fake.seed(StorageClass, {
      metadata: { name: 'ssd' },
      provisioner: 'shared.storage.kubelab.dev',
      allowedTopologies,
    });
    fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'ssd' }));
  });
  t.after(stop);
  assert.equal(client.objects(PersistentVolume).length, 0);
  client.mutate(Node, 'node-1', ({ metadata }) => (metadata.labels = { disk: 'ssd' }));
  await quiet();
  assert.deepEqual(client.objects(PersistentVolume)[0]?.spec.nodeAffinity?.required?.nodeSelectorTerms, [
    { matchExpressions: [{ key: 'disk', operator: 'In', values: ['ssd'] }] },
  ]);
});

test('a released volume is left to its provisioner, and fails with an event if it has none', async (t) => {
  const harness = await start((client) => {
    const spec = {
      persistentVolumeReclaimPolicy: 'Delete',
      claimRef: { namespace: 'default', name: 'gone', uid: '1' },
    };
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' };
    client.seed(
      PersistentVolume,
      withMeta(volume('external', spec), { annotations }),
      volume('host', spec),
      volume('local', { ...spec, hostPath: undefined, local: { path: '/disk' } }),
    );
  });
  t.after(harness.stop);
  harness.client.mutate(
    PersistentVolume,
    'host',
    ({ spec }) => (spec.persistentVolumeReclaimPolicy = 'Retain'),
  );
  await harness.quiet();
  assert.deepEqual(Object.fromEntries(phases(harness).volumes), {
    external: 'Released',
    host: 'Failed',
    local: 'Failed',
  });
  assert.equal(messages(harness, 'VolumeFailedDelete').length, 2);
});

test('the folder is also removed if the volume is deleted before its claim', async (t) => {
  const { client, quiet, stop } = await start((fake) =>
    fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'shared' })),
  );
  t.after(stop);
  const name = client.objects(PersistentVolume)[0]?.metadata.name ?? '';
  const removed = () => client.find(Node, 'node-1')?.metadata.annotations?.[REMOVE_FOLDERS];
  client.mutate(
    PersistentVolume,
    name,
    ({ metadata }) => (metadata.finalizers = ['kubernetes.io/pv-protection']),
  );
  await client.delete(PersistentVolume, { name });
  await quiet();
  assert.equal(removed(), undefined);
  client.removeNow(PersistentVolumeClaim, 'default/data');
  await quiet();
  assert.equal(removed(), `shared/${name}`);
});

test('a bound claim keeps its volume and its capacity when the volume is edited', async (t) => {
  const harness = await start((client) => {
    client.seed(PersistentVolume, volume('disk'));
    client.seed(PersistentVolumeClaim, claim());
  });
  t.after(harness.stop);
  harness.client.mutate(PersistentVolume, 'disk', ({ spec }) => {
    delete spec.claimRef;
    spec.capacity = { storage: '9Gi' };
  });
  await harness.pass(1000);
  assert.deepEqual(phases(harness).volumes, [['disk', 'Bound']]);
  assert.equal(harness.client.objects(PersistentVolumeClaim)[0]?.status?.capacity?.storage, '5Gi');
});

test('events say why a claim stays pending, and are repeated before they expire', async (t) => {
  const harness = await start((client) => {
    client.seed(StorageClass, { metadata: { name: 'manual' }, provisioner: 'kubernetes.io/no-provisioner' });
    const claimRef = { namespace: 'default', name: 'data', uid: 'data' };
    client.seed(
      PersistentVolume,
      volume('block', { claimRef, volumeMode: 'Block' }),
      withMeta(volume('old'), { deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: ['a.test/b'] }),
    );
    client.seed(
      PersistentVolumeClaim,
      withMeta(claim({ storageClassName: 'manual' }), { uid: 'data' }),
      claim({ volumeName: 'old' }, 'named'),
    );
  });
  t.after(harness.stop);
  assert.match(messages(harness, 'VolumeMismatch').join(), /"block" to requested .* incompatible volumeMode/);
  assert.match(messages(harness, 'VolumeMismatch').join(), /marked for deletion "old"/);
  harness.events.length = 0;
  await harness.pass(59 * 60_000);
  assert.deepEqual(messages(harness, 'ProvisioningFailed'), [
    'no volume plugin matched name: kubernetes.io/no-provisioner',
  ]);
});

test('a provisioner that is turned off creates no volume, and says so', async (t) => {
  const { client, events, stop } = await startHarness(
    (deps) => [persistentVolumeBinder(deps, { 'built-in-provisioner': false })],
    {
      prepare(fake) {
        fake.seed(StorageClass, { metadata: { name: 'quick' }, provisioner: 'shared.storage.kubelab.dev' });
        fake.seed(PersistentVolumeClaim, claim({ storageClassName: 'quick' }));
      },
    },
  );
  t.after(stop);
  assert.deepEqual(client.objects(PersistentVolume), []);
  assert.match(events.at(-1)?.message ?? '', /turned off/);
});
