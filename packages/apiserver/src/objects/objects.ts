/**
 * Reads and writes API objects without locks. Reads come from the watch cache, a copy of etcd that may lag
 * behind. Each write is an etcd transaction that succeeds only if the key still has the revision that was
 * read (optimistic concurrency). The main writes are `create` and `updateFor`, which also deletes.
 *
 * When a transaction fails, `updateFor` runs the caller's `decide` function again on the newer object. If the
 * client asked for a specific resourceVersion, it is `decide` that then throws 409 Conflict.
 *
 * In Kubernetes: `Create` and `GuaranteedUpdate` in staging/src/k8s.io/apiserver/pkg/storage/etcd3/store.go.
 *
 * Invariants
 *   WRITE-1  a write specifies the version that it replaces, so no update is lost
 *   REG-1  a request is never rejected because of an outdated cache: the state is read again from the store
 *          first
 */
import { errors, type KubeObject } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { attempt as tryTo, type Clock, type Logger, type Random } from '@kubelab/component-base';
import { CacheEntry, encodeForStore, type WatchEventType } from '../cache/entry.ts';
import { Freshness, NotFreshError } from '../cache/freshness.ts';
import type { ResourceCache } from '../cache/resource-cache.ts';
import { inOwnForm } from '../cache/upstream-values.ts';
import { WatchCache } from '../cache/watch-cache.ts';
import {
  type KeyValue,
  type LeaseId,
  type RangeRequest,
  type Store,
  StoreError,
  type StoreOp,
} from '../store/store.ts';
import type { RequestTracer } from '../trace/request-tracer.ts';
import { RetryQueues } from './retry-queues.ts';
import { entryAs, isStoredInOldVersion, toStored } from './views.ts';

/** The change that an update makes, decided from the object's current state. */
export type Change =
  /** Writes `object`. If it has no `managedFields`, those of the stored object are kept. */
  | { readonly type: 'put'; readonly object: KubeObject; readonly with?: RelatedKeys | undefined }
  | { readonly type: 'delete'; readonly with?: RelatedKeys | undefined }
  /** Leave the object unchanged. */
  | { readonly type: 'none' };

type Decide = (current: CacheEntry | undefined) => Promise<Change> | Change;

/**
 * Other etcd keys that must change in the same transaction as the object, such as the keys that reserve a
 * Service's IPs and ports.
 */
export interface RelatedKeys {
  /** Keys to create, which must not exist yet. */
  readonly claim: readonly { readonly key: string; readonly value: Uint8Array }[];
  readonly release: readonly string[];
  /** Existing keys to update in the same transaction, such as a ResourceQuota with its new usage. */
  readonly amend?: readonly Amendment[] | undefined;
}

export interface Amendment {
  readonly key: string;
  /** The key's modRevision in etcd at the time when the new value was computed. */
  readonly modRevision: number;
  readonly value: Uint8Array;
}

/**
 * Thrown if another write has changed the key of an `Amendment` in the meantime. The caller must then
 * recompute its write.
 */
export class AmendmentConflictError extends Error {}

/** Adds the amendments to `relatedKeys`, so that both are written in one transaction. */
export function withAmendments(
  relatedKeys: RelatedKeys | undefined,
  amend: readonly Amendment[] | undefined,
): RelatedKeys | undefined {
  if (amend === undefined || amend.length === 0) return relatedKeys;
  return { claim: relatedKeys?.claim ?? [], release: relatedKeys?.release ?? [], amend };
}

/** Thrown if a write tries to claim an etcd key that another object has already claimed. */
export class ClaimTakenError extends Error {
  readonly key: string;
  constructor(key: string) {
    super(`${key} is taken`);
    this.key = key;
  }
}

export interface Changed {
  readonly type: 'put' | 'delete' | 'none';
  /**
   * The object after the change. For a deletion, this is the object's last state, with the resourceVersion of
   * the deletion.
   */
  readonly entry: CacheEntry;
}

const UPDATE_ATTEMPTS_MAX = 50;
/**
 * After this many conflicts, a write pauses for a random and growing time, so that API servers take turns.
 */
const ATTEMPTS_WITHOUT_PAUSE = 5;
const PAUSE_STEP_MS = 50;

export interface ObjectsDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** The objects of all stored resources. A `key` is `namespace/name`, or `name` if there is no namespace. */
export class Objects {
  readonly cache: WatchCache;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly #store: Store;
  readonly #freshness: Freshness;
  readonly #retries = new RetryQueues();
  readonly #caches = new Map<string, ResourceCache>();
  /**
   * For each resource whose objects expire, a function that returns the etcd lease to use when one of its
   * objects is written.
   */
  readonly #leases = new Map<string, () => Promise<LeaseId>>();

  constructor(deps: ObjectsDeps, resources: readonly ServedResource[]) {
    this.#store = deps.store;
    this.clock = deps.clock;
    this.random = deps.random;
    this.log = deps.log;
    this.cache = new WatchCache(deps);
    this.#freshness = new Freshness(this.cache);
    for (const resource of resources) {
      if (resource.isStored) this.open(resource.storagePrefix);
    }
  }

  /** Starts to cache the objects below a prefix, including the existing ones. */
  open(storagePrefix: string): void {
    if (!this.#caches.has(storagePrefix))
      this.#caches.set(storagePrefix, this.cache.add(`${storagePrefix}/`));
  }

  close(storagePrefix: string): void {
    if (this.#caches.delete(storagePrefix)) this.cache.remove(`${storagePrefix}/`);
  }

  /**
   * Makes the objects of this resource expire. Each write attaches the etcd lease that `lease` returns at
   * that time.
   */
  setLease(resource: ServedResource, lease: () => Promise<LeaseId>): void {
    this.#leases.set(resource.storagePrefix, lease);
  }

  /** Returns the cache of one resource, or throws 404 if it has none. */
  of(resource: Pick<ServedResource, 'storagePrefix'>): ResourceCache {
    const cache = this.#caches.get(resource.storagePrefix);
    if (cache === undefined) throw errors.noSuchPath();
    return cache;
  }

  /** Returns the number of cached objects per resource. */
  counts(): [resource: string, count: number][] {
    return [...this.#caches].map(([prefix, { size }]) => [prefix.slice('/registry/'.length), size]);
  }

  /** Waits until the cache has caught up with etcd (see `Freshness.upToDate`). */
  upToDate(): Promise<void> {
    return this.#freshness.upToDate();
  }

  /**
   * Like `upToDate`, for callers that can continue with a stale cache. Returns true if the cache has
   * advanced. Throws only if the cache has never been loaded.
   */
  async catchUp(): Promise<boolean> {
    if (!this.cache.isLoaded) throw new NotFreshError('not-synced');

    const before = this.cache.revision;
    try {
      await this.#freshness.upToDate();
    } catch (error) {
      if (!(error instanceof StoreError || error instanceof NotFreshError)) throw error;
    }

    return this.cache.revision > before;
  }

  /** Reads a range of keys at an old revision, directly from etcd. */
  async rangeAt(
    resource: ServedResource,
    range: { readonly from: string; readonly to: string } & Pick<RangeRequest, 'revision' | 'limit'>,
  ): Promise<{ readonly entries: CacheEntry[]; readonly count: number }> {
    const { from, to, revision, limit } = range;
    const prefix = `${resource.storagePrefix}/`;
    const result = await this.#store.range({ key: prefix + from, rangeEnd: prefix + to, revision, limit });
    const entries = result.kvs.map((kv) => entryOf(kv.key.slice(prefix.length), kv, 'ADDED'));
    return { entries, count: result.count };
  }

  /** Stores a new object. Throws AlreadyExists, ClaimTakenError or AmendmentConflictError. */
  async create(
    resource: ServedResource,
    key: string,
    object: KubeObject,
    relatedKeys?: RelatedKeys,
    tracer?: RequestTracer,
  ): Promise<CacheEntry> {
    const storeKey = `${resource.storagePrefix}/${key}`;
    const value = encodeForStore(await toStored(resource, object));
    const claims = relatedKeys?.claim ?? [];

    const onStored = tracer?.storing(resource, object, undefined);
    const result = await this.#store.txn({
      compare: [
        ...[storeKey, ...claims.map((claim) => claim.key)].map((absent) => ({ key: absent, modRevision: 0 })),
        ...(relatedKeys?.amend ?? []),
      ],
      success: [await this.#putOp(resource, storeKey, value), ...relatedKeyOps(relatedKeys)],
      failure: [storeKey, ...claims.map((claim) => claim.key)],
    });

    // Find out which comparison failed: the name, a claim or an amendment.
    if (!result.succeeded) {
      const [existing, ...taken] = result.found;
      if (existing !== undefined) throw alreadyExists(resource, key, existing);
      const claim = claims[taken.findIndex((kv) => kv !== undefined)];
      if (claim === undefined) throw new AmendmentConflictError(storeKey);
      throw new ClaimTakenError(claim.key);
    }

    onStored?.(result.revision);
    return this.#entryAfterWrite(resource, key, result.revision, value, 'ADDED');
  }

  /**
   * Throws ClaimTakenError if a key to be reserved already exists. Dry runs use this check, because they do
   * not reserve the keys.
   */
  async checkClaims(relatedKeys: RelatedKeys | undefined): Promise<void> {
    for (const { key } of relatedKeys?.claim ?? []) {
      const { count } = await this.#store.range({ key, countOnly: true });
      if (count > 0) throw new ClaimTakenError(key);
    }
  }

  /**
   * Stores all of the new objects atomically. If any of them already exists, stores nothing and returns
   * false.
   */
  async createAll(
    items: readonly {
      readonly resource: ServedResource;
      readonly key: string;
      readonly object: KubeObject;
    }[],
  ): Promise<boolean> {
    const puts = items.map(
      ({ resource, key, object }): StoreOp => ({
        type: 'put',
        key: `${resource.storagePrefix}/${key}`,
        value: encodeForStore(object),
      }),
    );

    const compare = puts.map(({ key }) => ({ key, modRevision: 0 }));
    return (await this.#store.txn({ compare, success: puts, failure: [] })).succeeded;
  }

  /**
   * Reads the object, calls `decide` to compute the change, and writes the change if the object has not been
   * modified in between. Otherwise it retries, so `decide` may run several times. `decide` receives undefined
   * if the object does not exist. If `decide` throws for a cached object, the object is reread from etcd
   * before the error is propagated.
   */
  update(resource: ServedResource, key: string, decide: Decide): Promise<Changed> {
    return this.updateFor({}, resource, key, decide);
  }

  /**
   * Like `update`, but records the write with the request's `tracer`. `known` is a version of the object that
   * the caller has just written, which may not be in the cache yet.
   */
  async updateFor(
    { tracer, known }: { readonly tracer?: RequestTracer | undefined; readonly known?: CacheEntry },
    resource: ServedResource,
    key: string,
    decide: Decide,
  ): Promise<Changed> {
    let current = known ?? this.of(resource).get(key);
    let isFresh = false; // Whether `current` comes from etcd rather than from the cache.
    using turn = this.#retries.turnFor(`${resource.storagePrefix}/${key}`);

    for (let attempt = 0; attempt < UPDATE_ATTEMPTS_MAX; attempt++) {
      const change = await this.#tryDecide(resource, decide, current, isFresh);

      // REG-1: a rejection or a no-op has no transaction that would notice a stale cache, so ask etcd.
      if (!isFresh && (change instanceof TentativeRejection || change.type === 'none')) {
        const cached = current;
        current = await this.#readFromStore(resource, key);
        isFresh = true;
        // If etcd has the same revision as the cache, do not run `decide` again, because that would call
        // webhooks twice. The exception is an object that etcd stores in an old version or with an old key,
        // because even a no-op update must rewrite it.
        const wasCacheCurrent = current?.revision === cached?.revision;
        if (!wasCacheCurrent || (current !== undefined && isOutdated(current))) continue;
      }

      if (change instanceof TentativeRejection) throw change.error;
      if (change.type === 'none') {
        if (current === undefined) throw errors.notFound(resource, nameOf(key));
        return { type: 'none', entry: current };
      }

      const onStored = tracer?.storing(resource, change.type === 'put' ? change.object : undefined, current);
      const written = await this.#compareAndSwap(resource, key, current, change);
      if ('entry' in written) {
        onStored?.(written.entry.revision);
        return written;
      }

      // Another write came first. Wait for the retries that are ahead of this one, and start again.
      const hasWaited = await turn.take();
      const mustPause = attempt >= ATTEMPTS_WITHOUT_PAUSE;
      if (mustPause) await this.clock.sleep(this.random.int(attempt * PAUSE_STEP_MS));
      current = hasWaited || mustPause ? await this.#readFromStore(resource, key) : written.current;
      isFresh = true;
    }

    throw errors.conflict(resource, nameOf(key));
  }

  /** Deletes a key only if its value cannot be read. Throws NotFound, or Conflict if it can be read. */
  async deleteUnreadable(resource: ServedResource, key: string, isDryRun: boolean): Promise<void> {
    const storeKey = `${resource.storagePrefix}/${key}`;
    const [stored] = (await this.#store.range({ key: storeKey })).kvs;
    if (stored === undefined) throw errors.notFound(resource, nameOf(key));
    if (tryTo(() => entryOf(key, stored, 'ADDED').object) !== undefined)
      throw errors.conflict(
        resource,
        nameOf(key),
        'unsafe deletion is not allowed because the object is decodable from storage',
      );
    if (isDryRun) return;

    const compare = [{ key: storeKey, modRevision: stored.modRevision }];
    const { succeeded } = await this.#store.txn({
      compare,
      success: [{ type: 'delete', key: storeKey }],
      failure: [],
    });
    if (!succeeded) throw errors.conflict(resource, nameOf(key));
  }

  async #tryDecide(
    resource: ServedResource,
    decide: Decide,
    current: CacheEntry | undefined,
    isFresh: boolean,
  ): Promise<Change | TentativeRejection> {
    try {
      return await decide(current && (await inRequestedVersion(resource, current)));
    } catch (error) {
      if (isFresh || error instanceof StoreError) throw error;
      // REG-1: the error may be caused by a stale cached object. The caller checks again against etcd.
      return new TentativeRejection(error);
    }
  }

  /** Writes the change if etcd still has `current`. After a conflict, returns what etcd has instead. */
  async #compareAndSwap(
    resource: ServedResource,
    key: string,
    current: CacheEntry | undefined,
    change: Exclude<Change, { type: 'none' }>,
  ): Promise<Changed | { readonly current: CacheEntry | undefined }> {
    const storeKey = `${resource.storagePrefix}/${key}`;
    const claims = change.with?.claim ?? [];
    const value =
      change.type === 'put' ? encodeForStore(await toStored(resource, change.object), current) : undefined;
    const op: StoreOp =
      value === undefined ? { type: 'delete', key: storeKey } : await this.#putOp(resource, storeKey, value);

    // #region guarded-write
    // A key that does not exist has the revision 0.
    const isUnchanged = { key: storeKey, modRevision: current?.revision ?? 0 };
    const areFree = claims.map((claim) => ({ key: claim.key, modRevision: 0 }));
    const result = await this.#store.txn({
      compare: [isUnchanged, ...areFree, ...(change.with?.amend ?? [])],
      success: [op, ...relatedKeyOps(change.with)],
      failure: [storeKey, ...claims.map((claim) => claim.key)], // Read these keys if a comparison fails.
    });
    // #endregion

    if (result.succeeded) {
      if (value !== undefined) {
        return {
          type: 'put',
          entry: this.#entryAfterWrite(resource, key, result.revision, value, 'MODIFIED'),
        };
      }
      if (current === undefined) throw errors.notFound(resource, nameOf(key));
      return { type: 'delete', entry: current.atRevision(result.revision, 'DELETED') };
    }

    // If the object is unchanged, then a claim or an amendment failed. A retry cannot free a claim.
    const [found, ...taken] = result.found;
    if ((found?.modRevision ?? 0) === (current?.revision ?? 0)) {
      const index = taken.findIndex((kv) => kv !== undefined);
      if (index >= 0) throw new ClaimTakenError(claims[index]?.key ?? storeKey);
    }
    return { current: found && entryOf(key, found, 'MODIFIED') };
  }

  /**
   * Returns the cache entry for a successful write. The entry is already cached if etcd's watch event arrived
   * before the write's response.
   */
  #entryAfterWrite(
    resource: ServedResource,
    key: string,
    revision: number,
    value: Uint8Array,
    type: WatchEventType,
  ): CacheEntry {
    const cache = this.#caches.get(resource.storagePrefix);
    // The cache keeps the entry for the watch event to reuse. Reads do not see it until that event arrives.
    if (cache !== undefined && revision > this.cache.revision)
      return cache.written(key, revision, value, type);

    const cached = cache?.get(key);
    return cached?.revision === revision ? cached : CacheEntry.fromStored(key, revision, value, type);
  }

  async #putOp(resource: ServedResource, key: string, value: Uint8Array): Promise<StoreOp> {
    return { type: 'put', key, value, lease: await this.#leases.get(resource.storagePrefix)?.() };
  }

  async #readFromStore(resource: ServedResource, key: string): Promise<CacheEntry | undefined> {
    const { kvs } = await this.#store.range({ key: `${resource.storagePrefix}/${key}` });
    const kv = kvs[0];
    return kv && entryOf(key, kv, 'MODIFIED');
  }
}

/**
 * Converts a stored value to a cache entry. Throws ApiError 500 if the value is unreadable, because no
 * decision can be based on it.
 */
function entryOf(key: string, stored: KeyValue, type: WatchEventType): CacheEntry {
  const kv = inOwnForm(stored);
  if (kv.unreadable !== undefined) throw errors.internalError(kv.unreadable);

  const entry = CacheEntry.fromStored(key, kv.modRevision, kv.value, type);
  if (kv.isOutdated === true) OUTDATED.add(entry);
  return entry;
}

function alreadyExists(resource: ServedResource, key: string, existing: KeyValue): Error {
  const isReadable = inOwnForm(existing).unreadable === undefined;
  const isBeingDeleted =
    isReadable && entryOf(key, existing, 'ADDED').object.metadata.deletionTimestamp !== undefined;
  return errors.alreadyExists(resource, nameOf(key), isBeingDeleted);
}

/** Converts the object to the requested API version. */
async function inRequestedVersion(resource: ServedResource, current: CacheEntry): Promise<CacheEntry> {
  if (resource.conversion === undefined) return current;
  const view = await entryAs(resource, current);
  if (isOutdated(current) || isStoredInOldVersion(resource, current)) OUTDATED.add(view);
  return view;
}

const OUTDATED = new WeakSet<CacheEntry>();

/**
 * Whether the object is stored in an old API version, or is not encrypted with the current key. Even a no-op
 * update must then rewrite it.
 */
export function isOutdated(entry: CacheEntry): boolean {
  return OUTDATED.has(entry);
}

/** Wraps an error that `decide` threw for a cached object. It only counts if etcd has the same object. */
class TentativeRejection {
  readonly type = 'refusal';
  readonly error: unknown;

  constructor(error: unknown) {
    this.error = error;
  }
}

export function nameOf(key: string): string {
  return key.slice(key.indexOf('/') + 1);
}

function relatedKeyOps(relatedKeys: RelatedKeys | undefined): StoreOp[] {
  if (relatedKeys === undefined) return [];
  return [
    ...relatedKeys.claim.map(({ key, value }): StoreOp => ({ type: 'put', key, value })),
    ...relatedKeys.release.map((key): StoreOp => ({ type: 'delete', key })),
    ...(relatedKeys.amend ?? []).map(({ key, value }): StoreOp => ({ type: 'put', key, value })),
  ];
}
