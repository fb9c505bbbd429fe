import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, errors, getCondition, Namespace, Pod, ServiceAccount } from '@kubelab/api';
import { failing, type FakeKubeClient } from '@kubelab/client/testing';
import { rootCaPublisher } from '../root-ca-publisher/controller.ts';
import { serviceAccountController } from '../service-account/controller.ts';
import { podSpec, startHarness } from '../testing/harness.ts';
import { deleteContent } from './content.ts';
import { namespaceController } from './controller.ts';

const going = (client: FakeKubeClient, name = 'shop') =>
  client.seed(Namespace, {
    metadata: { name, deletionTimestamp: '2026-01-01T00:00:00Z' },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Terminating' },
  });
const start = (prepare: (client: FakeKubeClient) => void) =>
  startHarness((deps) => [namespaceController(deps)], { gracefulPods: true, prepare });
const finalizers = (client: FakeKubeClient) => client.find(Namespace, 'shop')?.spec.finalizers ?? [];

test('NS-1 a namespace is emptied and then finalized, and other namespaces are not affected', async (t) => {
  const { client, stop } = await start((fake) => {
    going(fake);
    fake.seed(
      ConfigMap,
      { metadata: { name: 'a', namespace: 'shop' } },
      { metadata: { name: 'b', namespace: 'default' } },
    );
  });
  t.after(stop);
  assert.deepEqual(finalizers(client), []);
  assert.deepEqual(
    client.objects(ConfigMap).map(({ metadata }) => metadata.name),
    ['b'],
  );
});

test('NS-1 objects of a kind that was added after the previous namespace deletion are deleted too', async (t) => {
  const { client, quiet, stop } = await start(going);
  t.after(stop);
  client.served.push(ServiceAccount);
  client.seed(ServiceAccount, { metadata: { name: 'a', namespace: 'shed' } });
  going(client, 'shed');
  await quiet();
  assert.deepEqual(client.objects(ServiceAccount), []);
});

test("NS-3 a namespace's other objects are deleted only after its last terminating pod is gone", async (t) => {
  const { client, pass, stop } = await start((fake) => {
    going(fake);
    fake.seed(ConfigMap, { metadata: { name: 'a', namespace: 'shop' } });
    fake.seed(Pod, {
      metadata: { name: 'p', namespace: 'shop', finalizers: ['example.com/hold'] },
      spec: { ...podSpec, nodeName: 'n' },
    });
  });
  t.after(stop);
  assert.deepEqual(finalizers(client), ['kubernetes']);
  const conditions = client.find(Namespace, 'shop')?.status?.conditions;
  const remaining = getCondition(conditions, 'NamespaceContentRemaining');
  assert.equal(remaining?.message, 'Some resources are remaining: pods. has 1 resource instances');
  assert.match(
    getCondition(conditions, 'NamespaceFinalizersRemaining')?.message ?? '',
    /example\.com\/hold in 1 resource instances/,
  );
  assert.equal(client.objects(ConfigMap).length, 1);
  client.removeNow(Pod, 'shop/p');
  await pass(100);
  assert.equal(client.objects(ConfigMap).length, 0);
  assert.deepEqual(finalizers(client), []);
});

test('NS-2 a discovery failure blocks the deletion of the namespace', async (t) => {
  const { client, pass, stop } = await start((fake) => {
    going(fake);
    fake.intercept(
      failing(
        { verb: 'list', resource: 'configmaps', namespace: 'shop' },
        errors.serviceUnavailable('down'),
        3,
      ),
    );
  });
  t.after(stop);
  assert.deepEqual(finalizers(client), ['kubernetes']);
  const status = client.find(Namespace, 'shop')?.status;
  assert.equal(getCondition(status?.conditions, 'NamespaceDeletionContentFailure')?.status, 'True');
  await pass(10_000);
  assert.deepEqual(finalizers(client), []);
});

test('every namespace gets the default service account and the root CA, and they are recreated if deleted', async (t) => {
  const { client, quiet, stop } = await startHarness(
    (deps) => [serviceAccountController(deps), rootCaPublisher(deps, { rootCa: 'PEM' })],
    {
      prepare: (fake) =>
        void fake.seed(Namespace, { metadata: { name: 'default' }, spec: {}, status: { phase: 'Active' } }),
    },
  );
  t.after(stop);
  const rootCa = () => client.find(ConfigMap, 'default/kube-root-ca.crt')?.data;
  assert.ok(client.find(ServiceAccount, 'default/default'));
  assert.deepEqual(rootCa(), { 'ca.crt': 'PEM' });
  client.removeNow(ServiceAccount, 'default/default');
  client.mutate(ConfigMap, 'default/kube-root-ca.crt', (map) => {
    map.data = { 'ca.crt': 'forged' };
  });
  await quiet();
  assert.ok(client.find(ServiceAccount, 'default/default'));
  assert.deepEqual(rootCa(), { 'ca.crt': 'PEM' });
});

test('NS-1 objects of a kind without deletecollection are deleted one by one, and only in their namespace', async (t) => {
  const { client, stop } = await start((fake) => {
    for (const namespace of ['shop', 'default']) fake.seed(ConfigMap, { metadata: { name: 'a', namespace } });
  });
  t.after(stop);
  const resources = [{ ...ConfigMap, verbs: new Set(['list', 'delete']) }];
  const { remaining } = await deleteContent(client, 'shop', { resources, failures: [] });
  assert.deepEqual(
    [remaining, client.objects(ConfigMap).map(({ metadata }) => metadata.namespace)],
    [[], ['default']],
  );
});

test('the default ServiceAccount and kube-root-ca.crt come back if they are deleted before a watch has reported them', async (t) => {
  const { client, quiet, pass, stop } = await startHarness(
    (deps) => [serviceAccountController(deps), rootCaPublisher(deps, { rootCa: 'PEM' })],
    {},
  );
  t.after(stop);
  const count = () => client.objects(ServiceAccount).length + client.objects(ConfigMap).length;
  let isBroken = true;
  client.intercept(({ verb, resource }) =>
    isBroken && verb !== 'create' && verb !== 'delete' && resource !== 'namespaces'
      ? errors.serviceUnavailable('the watch is broken')
      : undefined,
  );
  client.dropWatches();
  client.seed(Namespace, { metadata: { name: 'shop' }, spec: {} });
  await pass(5000);
  assert.equal(count(), 2);

  await client.delete(ServiceAccount, { namespace: 'shop', name: 'default' });
  await client.delete(ConfigMap, { namespace: 'shop', name: 'kube-root-ca.crt' });
  client.forgetHistory();
  isBroken = false;
  await quiet();
  await pass(60_000);
  assert.equal(count(), 2);
});
