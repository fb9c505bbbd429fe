/**
 * Storage version migrator — rewrites each object of a resource, so that etcd stores it in the current
 * version and with the current encryption key.
 * Reads: storageversionmigrations, discovery, the resource (live).
 * Writes: no-op patches, storageversionmigrations/status.
 * Invariants
 *   SVM-1  a migration only succeeds after every listed object has been rewritten or deleted
 */
import { type Condition, ignoring, isStatus, parseGroupVersion, StorageVersionMigration } from '@kubelab/api';
import type { ControllerDeps, ControllerSpec, KubeClient } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import { discover, isNotServed, objectsOf, type ServedType } from '../shared/discovery.ts';
import { patchSeen } from '../shared/writes.ts';

const LOOK_EVERY_MS = 5_000;

/**
 * Polls for migrations instead of watching them: their API is off by default, and a failing watch would block
 * all controllers.
 */
export function storageVersionMigrator({ client, clock }: ControllerDeps): ControllerSpec {
  return {
    name: 'storage-version-migrator',
    workers: 1,
    watch: (enqueue) => enqueue('all'),
    async reconcile(_, { log }) {
      for (const migration of await migrations()) {
        if (isOver(migration)) continue;
        const { group, resource } = migration.spec.resource;
        const { resources, failures } = await discover(client);
        const type = resources.find((each) => each.group === group && each.resource === resource);
        // If the resource was not found and discovery failed for a version of its group, retry the migration
        // later. That version may be the one that serves the resource.
        if (
          type === undefined &&
          failures.some(({ groupVersion }) => parseGroupVersion(groupVersion).group === group)
        )
          continue;
        if (type === undefined || !type.verbs.has('patch')) {
          await report(migration, 'Failed', `the resource ${resource} of group "${group}" cannot be written`);
          continue;
        }
        const running = await report(migration, 'Running', '');
        const count = await writeAll(client, type);
        log.info('migrated', { resource, group, count });
        await report(running, 'Succeeded', `${count} objects were written again`);
      }
      return { requeueAfterMs: LOOK_EVERY_MS };
    },
  };

  async function migrations(): Promise<readonly StorageVersionMigration[]> {
    return (await client.list(StorageVersionMigration).catch(ignoring('NotFound')))?.items ?? [];
  }

  async function report(
    migration: StorageVersionMigration,
    state: 'Running' | 'Succeeded' | 'Failed',
    message: string,
  ): Promise<StorageVersionMigration> {
    const condition = (type: string, status: 'True' | 'False'): Condition => ({
      type,
      status,
      reason: `StorageVersionMigration${state}`,
      message,
      lastTransitionTime: rfc3339(clock.now()),
    });
    const conditions =
      state === 'Running'
        ? [condition('Running', 'True')]
        : [condition('Running', 'False'), condition(state, 'True')];
    const status = { ...migration.status, conditions };
    return client.updateStatus(StorageVersionMigration, { ...migration, status });
  }
}

function isOver({ status }: StorageVersionMigration): boolean {
  return (status?.conditions ?? []).some(
    (condition) => ['Succeeded', 'Failed'].includes(condition.type) && condition.status === 'True',
  );
}

async function writeAll(client: KubeClient, type: ServedType): Promise<number> {
  let count = 0;
  for await (const object of objectsOf(client, type)) {
    // An empty patch makes the API server rewrite the object. Conflict and NotFound are ignored, because
    // another client has then rewritten or deleted the object since the list (SVM-1).
    await patchSeen(client, type, object, {}).catch((error: unknown) => {
      if (isNotServed(error) || !isStatus(error, 'NotFound', 'Conflict')) throw error;
    });
    count++;
  }
  return count;
}
