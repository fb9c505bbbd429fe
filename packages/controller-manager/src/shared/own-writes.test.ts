import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { type OwnWrites, ownWrites } from './own-writes.ts';

test("a controller's own write is used until the cache shows it, a later change or the deletion", async (t) => {
  let maps: OwnWrites<ConfigMap> | undefined;
  const { client, quiet, stop } = await startHarness(({ informers }) => {
    maps = ownWrites(informers.of(ConfigMap));
    return [];
  });
  t.after(stop);
  const created = await client.create(ConfigMap, { metadata: { name: 'a', namespace: 'default' } });
  await quiet();
  const writtenAt = (steps: number) => ({
    metadata: {
      ...created.metadata,
      resourceVersion: String(Number(created.metadata.resourceVersion) + steps),
    },
    data: { by: 'controller' },
  });
  const writer = () => maps?.get('default/a')?.data?.['by'];

  maps?.remember(writtenAt(1));
  assert.equal(writer(), 'controller');

  await client.update(ConfigMap, { ...created, data: { by: 'user' } });
  await quiet();
  assert.equal(writer(), 'user');

  maps?.remember(writtenAt(5));
  await client.delete(ConfigMap, created.metadata);
  await quiet();
  assert.equal(maps?.get('default/a'), undefined);
});
