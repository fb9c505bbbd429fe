import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, StorageVersionMigration } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { storageVersionMigrator } from './controller.ts';

test('SVM-1 a migration rewrites every object of its resource, and fails for an unknown resource', async (t) => {
  const resource = (name: string) => ({ group: '', resource: name });
  const { client, stop } = await startHarness((deps) => [storageVersionMigrator(deps)], {
    prepare(fake) {
      for (const name of ['a', 'b'])
        fake.seed(ConfigMap, { metadata: { name, namespace: 'default' }, data: { a: 'kept' } });
      fake.seed(StorageVersionMigration, {
        metadata: { name: 'maps' },
        spec: { resource: resource('configmaps') },
      });
      fake.seed(StorageVersionMigration, {
        metadata: { name: 'odd' },
        spec: { resource: resource('things') },
      });
    },
  });
  t.after(stop);
  const states = (name: string) =>
    client
      .find(StorageVersionMigration, name)
      ?.status?.conditions?.filter(({ status }) => status === 'True')
      .map(({ type }) => type);
  assert.deepEqual(states('maps'), ['Succeeded']);
  assert.deepEqual(states('odd'), ['Failed']);
  assert.equal(client.find(ConfigMap, 'default/a')?.data?.['a'], 'kept');
});
