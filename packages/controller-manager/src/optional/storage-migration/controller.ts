/**
 * Storage version migrator — rewrites each object of a resource, so that etcd stores it in the current
 * version and with the current encryption key. The queue's keys are resources, so the migrations of one
 * resource run one after another.
 *
 * In Kubernetes: pkg/controller/storageversionmigrator.
 *
 * Reads: storageversionmigrations (cache), discovery, the resource (live).
 * Writes: empty patches, storageversionmigrations/status, customresourcedefinitions/status.
 * Invariants
 *   SVM-1  a migration only succeeds after every object that existed at its start has been written or deleted
 */
import {
  type Condition,
  getCondition,
  type GroupResource,
  isStatus,
  type KubeObject,
  parseGroupVersion,
  qualifiedResource,
  semanticEqual,
  setCondition,
  StorageVersionMigration,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type Result } from '@kubelab/client';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import { compareText } from '@kubelab/component-base/text';
import { discover, isNotServed, objectsOf, type ServedType } from '../../shared/discovery.ts';
import { type Cached, copyOf, timeMs } from '../../shared/objects.ts';
import { ownWrites } from '../../shared/own-writes.ts';
import { allOrThrow } from '../../shared/slow-start.ts';
import { patchSeen } from '../../shared/writes.ts';
import { startMigrating, stopMigrating } from './definition.ts';

type Migration = Cached<StorageVersionMigration>;
type Report = Pick<Condition, 'type' | 'status' | 'reason' | 'message'>;

/** A migration waits this long for its resource, because its definition may be created at the same time. */
const DISCOVERY_WAIT_MS = 60_000;
const DISCOVERY_RETRY_MS = 5_000;
const PARALLEL_WRITES = 10;
const PROGRESS_EVERY_MS = 5_000;
const VERBS = ['update', 'patch', 'list'];
const RUNNING = 'The migration is running';

export function storageVersionMigrator(deps: ControllerDeps): ControllerSpec {
  const { client, informers, clock } = deps;
  const cache = informers.of(StorageVersionMigration);
  const migrations = ownWrites(cache);

  return {
    name: 'storage-version-migrator',
    workers: 2,
    watch(enqueue) {
      const wake = ({ spec }: Migration) => enqueue(qualifiedResource(spec.resource));
      // A report of progress does not start another pass, which would bypass the backoff after an error.
      const onUpdate = (_old: Migration, now: Migration) =>
        (isOver(now) || !isTrue(now, 'Running')) && wake(now);
      cache.addHandler({ onAdd: wake, onUpdate, onDelete: wake });
    },
    async reconcile(key, { signal }): Promise<Result> {
      const [migration] = cache
        .list()
        .filter(({ spec }) => qualifiedResource(spec.resource) === key)
        .flatMap(({ metadata }) => migrations.get(metadata.name) ?? [])
        .filter((each) => !isOver(each))
        .toSorted(byTurn);
      if (migration === undefined) return done;
      if (!isTrue(migration, 'Running')) await report(migration, [running(RUNNING)]);

      const type = await servedType(migration.spec.resource);
      const ageMs = clock.now() - timeMs(migration.metadata.creationTimestamp);
      if (type === undefined && ageMs < DISCOVERY_WAIT_MS) return { requeueAfterMs: DISCOVERY_RETRY_MS };

      if (type === undefined) await finish(migration, 'resource does not exist in discovery');
      else if (VERBS.every((verb) => type.verbs.has(verb))) await migrate(migration, type, signal);
      else {
        const name = `${type.group}/${type.version}, Resource=${type.resource}`;
        await finish(
          migration,
          `resource "${name}" does not support discovery operations: [${VERBS.join(' ')}]`,
        );
      }
      return done;
    },
  };

  async function servedType({ group, resource }: GroupResource): Promise<ServedType | undefined> {
    const { resources, failures } = await discover(client);
    const type = resources.find((each) => each.group === group && each.resource === resource);

    // A version whose discovery has failed may be the one that serves the resource.
    const failed = failures.find(({ groupVersion }) => parseGroupVersion(groupVersion).group === group);
    if (type === undefined && failed !== undefined) throw new Error(`cannot discover ${failed.groupVersion}`);
    return type;
  }

  async function migrate(migration: Migration, type: ServedType, signal: AbortSignal): Promise<void> {
    // Objects that are written after this resource version need no migration. That includes the objects that
    // an interrupted attempt has already rewritten.
    let resourceVersion = migration.status?.resourceVersion;
    if (!resourceVersion) {
      await startMigrating(deps, type, migration.metadata.name);
      ({ resourceVersion } = (await client.list(type, { limit: 1 })).metadata);
      await report(migration, [], resourceVersion);
    }

    // Finish the list before the first write, because a list's pages expire.
    const outdated: KubeObject[] = [];
    let total = 0;
    for await (const { metadata } of objectsOf(client, type)) {
      total += 1;
      if (BigInt(metadata.resourceVersion) <= BigInt(resourceVersion)) outdated.push({ metadata });
    }

    let reportedMs = clock.monotonic();
    while (outdated.length > 0) {
      signal.throwIfAborted();
      if (latest(migration) === undefined) return await stopMigrating(deps, type, false);

      const left = `${outdated.length}/${total}`;
      if (clock.monotonic() - reportedMs >= PROGRESS_EVERY_MS) {
        await report(migration, [running(`${RUNNING}, ${left} objects not yet migrated`)]);
        reportedMs = clock.monotonic();
      }

      try {
        await allOrThrow(outdated.splice(-PARALLEL_WRITES).map((object) => rewrite(type, object)));
      } catch (error) {
        const why = errorMessage(error);
        if (isRejection(error))
          return await finish(
            migration,
            `${left} not yet migrated. migration encountered unhandled error: ${why}`,
          );
        await report(migration, [
          running(`${RUNNING}, ${left} objects not yet migrated; transient error: ${why}`),
        ]);
        throw error;
      }
    }
    await finish(migration);
  }

  /**
   * An empty patch makes the API server rewrite the object. After Conflict or NotFound, another client has
   * written or deleted the object since the list (SVM-1).
   */
  async function rewrite(type: ServedType, object: KubeObject): Promise<void> {
    await patchSeen(client, type, object, {}).catch((error: unknown) => {
      if (isNotServed(error) || !isStatus(error, 'NotFound', 'Conflict')) throw error;
    });
  }

  async function finish(migration: Migration, failure?: string): Promise<void> {
    await stopMigrating(deps, migration.spec.resource, failure === undefined);

    const type = failure === undefined ? 'Succeeded' : 'Failed';
    const message = 'Migration completed';
    await report(migration, [
      { type: 'Running', status: 'False', reason: 'MigrationCompleted', message },
      { type, status: 'True', reason: `StorageVersionMigration${type}`, message: failure ?? message },
    ]);
  }

  /** Returns the newest known version of the migration, or undefined if it has been deleted. */
  function latest({ metadata }: Migration): Migration | undefined {
    const found = migrations.get(metadata.name);
    return found?.metadata.uid === metadata.uid ? found : undefined;
  }

  async function report(
    migration: Migration,
    reports: readonly Report[],
    resourceVersion?: string,
  ): Promise<void> {
    const seen = latest(migration);
    if (seen === undefined) return;

    const status = {
      ...copyOf<StorageVersionMigration>(seen).status,
      ...(resourceVersion && { resourceVersion }),
    };
    const lastTransitionTime = rfc3339(clock.now());
    for (const each of reports)
      status.conditions = setCondition(
        status.conditions,
        { ...each, lastTransitionTime },
        lastTransitionTime,
      );

    if (!semanticEqual(seen.status, status))
      migrations.remember(await client.updateStatus(StorageVersionMigration, { ...seen, status }));
  }
}

function running(message: string): Report {
  return { type: 'Running', status: 'True', reason: 'MigrationRunning', message };
}

function isTrue({ status }: Migration, type: string): boolean {
  return getCondition(status?.conditions, type)?.status === 'True';
}

function isOver(migration: Migration): boolean {
  return isTrue(migration, 'Succeeded') || isTrue(migration, 'Failed');
}

/** A migration that has started continues. The others wait in the order of their creation. */
function byTurn(a: Migration, b: Migration): number {
  return (
    Number(isTrue(b, 'Running')) - Number(isTrue(a, 'Running')) ||
    compareText(a.metadata.creationTimestamp, b.metadata.creationTimestamp) ||
    compareText(a.metadata.name, b.metadata.name)
  );
}

/** Whether the API server would also reject another attempt, for example because a policy denies it. */
function isRejection(error: unknown): boolean {
  return isStatus(error, 'BadRequest', 'Forbidden', 'Invalid', 'MethodNotAllowed', 'RequestEntityTooLarge');
}
