import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  ConfigMap,
  CustomResourceDefinition,
  errors,
  getCondition,
  type ResourceType,
  StorageVersionMigration,
} from '@kubelab/api';
import { failing } from '@kubelab/client/testing';
import { type DiscoverableClient, startHarness } from '../../testing/harness.ts';
import { storageVersionMigrator } from './controller.ts';

const Site: ResourceType = {
  group: 'example.com',
  version: 'v2',
  apiVersion: 'example.com/v2',
  resource: 'sites',
  kind: 'Site',
  namespaced: false,
};
const DEFINITION = 'sites.example.com';

/** Starts the migrator with the ConfigMaps `a` and `b`, and with one Site that may be stored as v1. */
async function start(t: TestContext, prepare?: (fake: DiscoverableClient) => void) {
  const harness = await startHarness((deps) => [storageVersionMigrator(deps)], {
    prepare(fake) {
      for (const name of ['a', 'b'])
        fake.seed(ConfigMap, { metadata: { name, namespace: 'default' }, data: { a: 'kept' } });
      fake.served.push(Site);
      fake.seed(Site, { metadata: { name: 'home' } });
      const names = { plural: 'sites', kind: 'Site' };
      const versions = ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v2' }));
      fake.seed(CustomResourceDefinition, {
        metadata: { name: DEFINITION, generation: 2 },
        spec: { group: Site.group, scope: 'Cluster', names, versions },
        status: { acceptedNames: names, storedVersions: ['v1', 'v2'] },
      });
      prepare?.(fake);
    },
  });
  t.after(harness.stop);
  const { client, quiet } = harness;
  const status = (name: string) => client.find(StorageVersionMigration, name)?.status;

  return {
    ...harness,
    status,
    migrate: async (name: string, { group, resource }: Pick<ResourceType, 'group' | 'resource'>) => {
      await client.create(StorageVersionMigration, {
        metadata: { name },
        spec: { resource: { group, resource } },
      });
      await quiet();
    },
    state: (name: string) =>
      (status(name)?.conditions ?? [])
        .filter((condition) => condition.status === 'True')
        .map(({ type, message }) => `${type}: ${message}`)
        .join(),
    patched: ({ resource }: ResourceType) =>
      client.actions
        .filter((each) => each.verb === 'patch' && each.resource === resource)
        .map(({ name }) => name),
    definition: () => {
      const { storedVersions, conditions } = client.find(CustomResourceDefinition, DEFINITION)?.status ?? {};
      return [getCondition(conditions, 'StorageMigrating')?.reason, storedVersions];
    },
  };
}

test('SVM-1 a migration rewrites every object of its resource once', async (t) => {
  const { client, migrate, state, status, patched } = await start(t);
  await migrate('maps', ConfigMap);
  assert.equal(state('maps'), 'Succeeded: Migration completed');
  assert.match(status('maps')?.resourceVersion ?? '', /^\d+$/);
  assert.deepEqual(patched(ConfigMap), ['a', 'b']);
  assert.equal(client.find(ConfigMap, 'default/a')?.data?.['a'], 'kept');
});

test('a migration waits a minute for an unknown resource, and then fails', async (t) => {
  const { client, migrate, state, pass } = await start(t);
  const Late = { ...Site, resource: 'lates', kind: 'Late' };
  await migrate('odd', { group: '', resource: 'things' });
  await migrate('late', Late);
  assert.equal(state('odd'), 'Running: The migration is running');

  client.served.push(Late);
  await pass(10_000);
  assert.equal(state('late'), 'Succeeded: Migration completed');

  await pass(60_000);
  assert.equal(state('odd'), 'Failed: resource does not exist in discovery');
});

test('SVM-1 after a transient error a migration continues, and the next one for the resource waits', async (t) => {
  const { migrate, state, pass, patched } = await start(t, (fake) =>
    fake.intercept(failing({ verb: 'patch', name: 'b' }, errors.serviceUnavailable('busy'), 3)),
  );
  await migrate('second', ConfigMap);
  await migrate('first', ConfigMap);
  assert.match(state('second'), /^Running: .*\/2 objects not yet migrated; transient error: busy$/);
  assert.equal(state('first'), '');

  await pass(60_000);
  assert.deepEqual([state('second'), state('first')], Array(2).fill('Succeeded: Migration completed'));
  assert.equal(patched(ConfigMap).filter((name) => name === 'b').length, 5);
});

test('SVM-2 a successful migration leaves only the storage version in storedVersions', async (t) => {
  const { migrate, definition } = await start(t);
  await migrate('sites', Site);
  assert.deepEqual(definition(), ['MigrationSucceeded', ['v2']]);
});

test('SVM-2 a rejected write fails the migration, and storedVersions stays as it is', async (t) => {
  const { migrate, definition, state } = await start(t, (fake) =>
    fake.intercept(failing({ verb: 'patch', resource: 'sites' }, errors.forbidden(Site, 'home', 'denied'))),
  );
  await migrate('sites', Site);
  assert.match(state('sites'), /^Failed: 1\/1 not yet migrated\. .*denied/);
  assert.deepEqual(definition(), ['MigrationFailed', ['v1', 'v2']]);
});

test('SVM-2 storedVersions stays as it is if the definition changes during the migration', async (t) => {
  const { client, migrate, definition, pass } = await start(t, (fake) =>
    fake.intercept(failing({ verb: 'patch', resource: 'sites' }, errors.serviceUnavailable('busy'), 3)),
  );
  await migrate('sites', Site);
  assert.deepEqual(definition(), ['MigrationRunning', ['v1', 'v2']]);

  client.mutate(CustomResourceDefinition, DEFINITION, ({ metadata }) => {
    metadata.generation = 3;
  });
  await pass(60_000);
  assert.deepEqual(definition(), ['MigrationSucceeded', ['v1', 'v2']]);
});
