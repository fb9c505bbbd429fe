import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, PersistentVolumeClaim, Pod, ResourceQuota } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { startHarness } from '../testing/harness.ts';
import { resourceQuotaController } from './controller.ts';

const asking = (memory: string) => ({ containers: [{ name: 'c', resources: { requests: { memory } } }] });
const pod = (name: string, memory: string) => ({
  metadata: { name, namespace: 'team' },
  spec: asking(memory),
});

test('RQ-1 a quota reports its usage, which drops when pods terminate or objects are deleted', async (t) => {
  const signal = new AbortController();
  const { client, pass, stop } = await startHarness(
    (deps) => [resourceQuotaController(deps, signal.signal)],
    {
      prepare(fake) {
        const hard = { pods: '5', 'requests.memory': '4Gi', 'count/configmaps': '3' };
        fake.seed(ResourceQuota, { metadata: { name: 'q', namespace: 'team' }, spec: { hard } });
        fake.seed(Pod, pod('a', '1Gi'), pod('b', '512Mi'), {
          ...pod('c', '1Gi'),
          status: { phase: 'Succeeded' },
        });
        fake.seed(ConfigMap, { metadata: { name: 'm', namespace: 'team' } });
        fake.seed(Pod, { ...pod('elsewhere', '1Gi'), metadata: { name: 'elsewhere', namespace: 'other' } });
      },
    },
  );
  t.after(() => {
    stop();
    signal.abort();
  });
  const used = () => client.objects(ResourceQuota)[0]?.status?.used;
  await pass(1000);
  assert.deepEqual(used(), { pods: '2', 'requests.memory': '1536Mi', 'count/configmaps': '1' });
  await client.delete(Pod, { namespace: 'team', name: 'b' });
  await client.delete(ConfigMap, { namespace: 'team', name: 'm' });
  await pass(1000);
  assert.deepEqual(used(), { pods: '1', 'requests.memory': '1Gi', 'count/configmaps': '0' });
});

test('a new quota is recounted shortly after its first count, to include pods whose creation was still in flight', async (t) => {
  const signal = new AbortController();
  const { client, pass, stop } = await startHarness((deps) => [resourceQuotaController(deps, signal.signal)]);
  t.after(() => {
    stop();
    signal.abort();
  });
  const used = () => client.objects(ResourceQuota)[0]?.status?.used;
  await client.create(ResourceQuota, {
    metadata: { name: 'q', namespace: 'team' },
    spec: { hard: { pods: '2' } },
  });
  await pass(100);
  assert.deepEqual(used(), { pods: '0' });
  await client.create(Pod, pod('late', '1Gi'));
  await pass(2000);
  assert.deepEqual(used(), { pods: '1' });
});

test("quota usage drops when an update lowers an object's requests or moves it out of the quota's scope", async (t) => {
  const signal = new AbortController();
  const { client, pass, stop } = await startHarness((deps) => [resourceQuotaController(deps, signal.signal)]);
  t.after(() => {
    stop();
    signal.abort();
  });
  client.served.push(PersistentVolumeClaim);
  const named = (name: string) => ({ name, namespace: 'team' });
  const gold = { scopeName: 'VolumeAttributesClass', operator: 'In', values: ['gold'] };
  const usedAfter = async (write: Promise<unknown>, name: string) => {
    await write;
    await pass(3000);
    return Object.values(
      client.objects(ResourceQuota).find(({ metadata }) => metadata.name === name)?.status?.used ?? {},
    );
  };
  const storedPod = () => must(client.objects(Pod)[0]);
  const storedClaim = () => must(client.objects(PersistentVolumeClaim)[0]);
  const running = (memory: string) => ({
    containerStatuses: [
      {
        name: 'c',
        image: 'x',
        imageID: '',
        ready: true,
        restartCount: 0,
        resources: { requests: { memory } },
      },
    ],
  });

  await client.create(Pod, pod('a', '1Gi'));
  await client.updateStatus(Pod, { ...storedPod(), status: running('1Gi') });
  const spec = { hard: { 'requests.memory': '4Gi' }, scopes: ['NotTerminating'] };
  assert.deepEqual(await usedAfter(client.create(ResourceQuota, { metadata: named('pods'), spec }), 'pods'), [
    '1Gi',
  ]);
  assert.deepEqual(await usedAfter(client.update(Pod, { ...storedPod(), spec: asking('512Mi') }), 'pods'), [
    '1Gi',
  ]);
  assert.deepEqual(
    await usedAfter(client.updateStatus(Pod, { ...storedPod(), status: running('512Mi') }), 'pods'),
    ['512Mi'],
  );
  const terminating = { ...asking('512Mi'), activeDeadlineSeconds: 60 };
  assert.deepEqual(await usedAfter(client.update(Pod, { ...storedPod(), spec: terminating }), 'pods'), ['0']);

  await client.create(PersistentVolumeClaim, {
    metadata: named('data'),
    spec: { volumeAttributesClassName: 'silver' },
  });
  const modified = (name: string) =>
    client.updateStatus(PersistentVolumeClaim, {
      ...storedClaim(),
      status: { currentVolumeAttributesClassName: name },
    });
  await modified('gold');
  const claims = { hard: { persistentvolumeclaims: '1' }, scopeSelector: { matchExpressions: [gold] } };
  assert.deepEqual(
    await usedAfter(client.create(ResourceQuota, { metadata: named('gold'), spec: claims }), 'gold'),
    ['1'],
  );
  assert.deepEqual(await usedAfter(modified('silver'), 'gold'), ['0']);
});

test('the more pods a quota counts, the more deletions share one recount', async (t) => {
  const signal = new AbortController();
  const { client, pass, stop } = await startHarness(
    (deps) => [resourceQuotaController(deps, signal.signal)],
    {
      prepare(fake) {
        fake.seed(ResourceQuota, {
          metadata: { name: 'q', namespace: 'team' },
          spec: { hard: { pods: '5000' } },
        });
        for (let index = 0; index < 2000; index++) fake.seed(Pod, pod(`p-${index}`, '1Mi'));
      },
    },
  );
  t.after(() => {
    stop();
    signal.abort();
  });
  await pass(3000);
  const discoveries = t.mock.method(client, 'raw');
  client.actions.length = 0;
  for (let index = 0; index < 8; index++) {
    await client.delete(Pod, { namespace: 'team', name: `p-${index}` });
    await pass(250);
  }
  await pass(2000);
  assert.deepEqual(client.objects(ResourceQuota)[0]?.status?.used, { pods: '1992' });
  const recounts = client.actions.filter(
    ({ verb, resource }) => verb === 'list' && resource === 'resourcequotas',
  );
  assert.ok(recounts.length <= 4, `${recounts.length} recounts`);
  assert.equal(discoveries.mock.callCount(), 0);
});
