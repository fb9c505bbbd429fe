import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Endpoints, Service } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { endpointsController } from './controller.ts';

test('user-created Endpoints can exist without a Service, but are deleted when their Service is deleted', async (t) => {
  const metadata = { name: 'outside', namespace: 'default' };
  const own = { metadata, subsets: [{ addresses: [{ ip: '192.0.2.1' }] }] };
  const { client, quiet, stop } = await startHarness((deps) => [endpointsController(deps)]);
  t.after(stop);
  const countAfter = async (change: Promise<unknown>) => {
    await change;
    await quiet();
    return client.objects(Endpoints).length;
  };
  assert.equal(await countAfter(client.create(Endpoints, own)), 1);
  assert.equal(await countAfter(client.create(Service, { metadata, spec: { ports: [{ port: 80 }] } })), 1);
  assert.equal(await countAfter(client.delete(Service, metadata)), 0);
  assert.equal(await countAfter(client.create(Endpoints, own)), 1);
});

test('the headless label is not copied from a Service that has a ClusterIP', async (t) => {
  const labels = { 'service.kubernetes.io/headless': '', tier: 'web' };
  const { client, quiet, stop } = await startHarness((deps) => [endpointsController(deps)]);
  t.after(stop);
  await client.create(Service, {
    metadata: { name: 'web', namespace: 'default', labels },
    spec: { clusterIP: '10.96.0.9', selector: { app: 'web' }, ports: [{ port: 80 }] },
  });
  await quiet();
  assert.deepEqual(Object.keys(client.objects(Endpoints)[0]?.metadata.labels ?? {}), [
    'tier',
    'endpoints.kubernetes.io/managed-by',
  ]);
});
