/**
 * An in-memory copy of the objects in etcd, which serves lists and watches. However many clients watch, etcd
 * sends each change to an API server only once.
 *
 * `#load` reads all keys at one revision, `#openWatch` follows the changes from there, and `#apply` passes
 * each one to the cache of its resource. The copy lags a little behind etcd. A read that must be current
 * therefore gets etcd's revision from `storeRevision`, and waits for it with `waitFor`.
 *
 * In Kubernetes: `Cacher` in staging/src/k8s.io/apiserver/pkg/storage/cacher/cacher.go. It has one etcd watch
 * for each resource, and kubelab has one for all (ADR 0001).
 *
 * Invariants
 *   CACHE-1  `revision` never decreases while the cache is synced
 *   CACHE-2  when `revision` is R, every cache has exactly the objects that the store had at revision R
 *   CACHE-3  lists and watches never miss, repeat or reorder events; a revision that is too old gets 410
 *   CACHE-4  a consistent read sees every write that any API server has acknowledged before the read began
 */
import {
  assertShared,
  type Clock,
  contain,
  errorMessage,
  logFailure,
  type Logger,
  SharedStateError,
  setAwakeTimer,
  type Timer,
} from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { type KeyValue, prefixEnd, type Store, type StoreEvent, type StoreWatch } from '../store/store.ts';
import { CacheEntry, encodeForStore } from './entry.ts';
import { followStore } from './follow-store.ts';
import { KeyMap, REGISTRY } from './key-map.ts';
import { ResourceCache } from './resource-cache.ts';
import { inOwnForm } from './upstream-values.ts';

/** A key that is never written. Reading it is the cheapest way to get etcd's current revision. */
const PROBE_KEY = '/registry/health';
const PAGE_KEYS = 500;
const RELOAD_PAUSE_MS = 500;
const BOOKMARK_EVERY_MS = 30_000;
/**
 * If a reader has waited this long for the cache, the cache requests a progress notification from etcd. It
 * repeats the request every `PROGRESS_EVERY_MS`.
 */
const PROGRESS_AFTER_MS = 4;
const PROGRESS_EVERY_MS = 100;

interface RevisionWaiter {
  readonly revision: number;
  readonly resolve: (reached: boolean) => void;
}

export class WatchCache {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #keys = new KeyMap();
  readonly #caches = new Set<ResourceCache>();
  /** Keys that have no cache: custom objects whose CRD is not served yet. */
  readonly #rest = new Map<string, KeyValue>();
  readonly #waiters = new Set<RevisionWaiter>();
  readonly #listeners: (() => void)[] = [];
  #revision = 0;
  /** The revision that the cache had reached just before etcd was last restored from a snapshot. */
  #lostRevision = 0;
  #synced = false;
  #watch: StoreWatch | undefined;
  #progressTimer: Timer | undefined;
  #bookmarkTimer: Timer | undefined;
  #stopped = false;

  constructor(deps: { readonly store: Store; readonly clock: Clock; readonly log: Logger }) {
    this.#store = deps.store;
    this.#clock = deps.clock;
    this.#log = deps.log;
  }

  /**
   * Adds a cache for the keys with a prefix, such as `/registry/pods/`. Existing objects are moved from
   * `#rest` into it immediately.
   */
  add(prefix: string): ResourceCache {
    const cache = new ResourceCache(this.#log);
    this.#keys.add(prefix, cache);
    this.#caches.add(cache);
    const entries: CacheEntry[] = [];
    const unreadable: KeyValue[] = [];
    for (const [storeKey, stored] of this.#rest) {
      if (!storeKey.startsWith(prefix)) continue;
      const kv = inOwnForm(stored);
      this.#rest.delete(storeKey);
      if (kv.unreadable !== undefined) unreadable.push(kv);
      const key = storeKey.slice(prefix.length);
      const read = () => CacheEntry.fromStored(key, kv.modRevision, kv.value, 'ADDED');
      const entry = kv.unreadable === undefined ? this.#parse(storeKey, read) : undefined;
      if (entry !== undefined) entries.push(entry);
    }
    cache.reset(entries, this.#revision);
    for (const kv of unreadable) this.#putUnreadable(kv);
    return cache;
  }

  /** Removes a cache and ends its watches. Its keys are moved back to `#rest`. */
  remove(prefix: string): void {
    const cache = this.#keys.remove(prefix);
    if (cache === undefined) return;
    this.#caches.delete(cache);
    cache.closeWatchers('stopped');
    for (const entry of cache.list()) {
      const key = `${prefix}${entry.key}`;
      this.#rest.set(key, { key, modRevision: entry.revision, value: encodeForStore(entry.whole()) });
    }
  }

  /** The cache contains all changes up to this revision of the store. */
  get revision(): number {
    return this.#revision;
  }

  get isSynced(): boolean {
    return this.#synced;
  }

  /** Whether the cache has been loaded from etcd at least once. It may have become stale since then. */
  get isLoaded(): boolean {
    return this.#revision > 0;
  }

  /** Registers a listener that is called after each batch of changes and after each reload. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Starts loading the cache, and resolves after the first load. Retries until `stop` is called. */
  async start(): Promise<void> {
    this.#bookmarkTimer = this.#clock.setTimer(BOOKMARK_EVERY_MS, () => this.#tendCaches());
    await this.#loadWithRetries();
  }

  async #loadWithRetries(): Promise<void> {
    while (!this.#stopped) {
      try {
        await this.#load();
        return;
      } catch (error) {
        logFailure(this.#log, 'failed to load the watch cache, retrying', error);
        await this.#clock.sleep(RELOAD_PAUSE_MS);
      }
    }
  }

  stop(): void {
    this.#stopped = true;
    this.#synced = false;
    this.#watch?.close();
    this.#bookmarkTimer?.cancel();
    this.#progressTimer?.cancel();
    this.closeWatchers();
    for (const waiter of this.#waiters) waiter.resolve(false);
    this.#waiters.clear();
  }

  /** Closes all client watches without stopping the cache. */
  closeWatchers(): void {
    for (const cache of this.#caches) cache.closeWatchers('stopped');
  }

  get watcherCount(): number {
    return [...this.#caches].reduce((sum, cache) => sum + cache.watcherCount, 0);
  }

  /**
   * Returns etcd's current revision. If it has decreased, etcd was restored from a snapshot, and the cache is
   * reloaded.
   */
  async storeRevision(): Promise<number> {
    const before = this.#revision;
    const { revision } = await this.#store.range({ key: PROBE_KEY, countOnly: true });
    if (revision < Math.min(before, this.#revision))
      this.#replaced('etcd was restored to an earlier revision, reloading the watch cache');
    return revision;
  }

  #replaced(msg: string): void {
    if (!this.#synced) return;
    this.#log.warn(msg, { from: this.#revision });
    this.#lostRevision = this.#revision;
    this.#synced = false;
    this.#watch?.close();
    void this.#reload();
  }

  /** Returns whether the revision was lost when etcd was restored from a snapshot. */
  isLost(revision: number): boolean {
    return revision > this.#revision && revision <= this.#lostRevision;
  }

  /**
   * Returns whether the revision is newer than etcd's current revision. A client can only have such a
   * revision if etcd was restored from a snapshot and this server did not notice the restore.
   */
  async isAheadOfStore(revision: number): Promise<boolean> {
    if (revision <= this.#revision) return false;
    const current = await this.storeRevision().catch(harmless('the caller then waits for the revision'));
    return revision > (current ?? revision);
  }

  /** Resolves to true once the cache has reached `revision`, or to false after `timeoutMs`. */
  waitFor(revision: number, timeoutMs: number): Promise<boolean> {
    if (this.#synced && this.#revision >= revision) return Promise.resolve(true);
    return new Promise((resolve) => {
      const timer = setAwakeTimer(this.#clock, timeoutMs, () => waiter.resolve(false));
      const waiter: RevisionWaiter = {
        revision,
        resolve: (reached) => {
          timer.cancel();
          this.#waiters.delete(waiter);
          resolve(reached);
        },
      };
      this.#waiters.add(waiter);
      this.#requestProgressAfter(PROGRESS_AFTER_MS);
    });
  }

  async #load(): Promise<void> {
    const rangeEnd = prefixEnd(REGISTRY);
    const found = new Map<ResourceCache, CacheEntry[]>();
    this.#rest.clear();
    const unreadable: KeyValue[] = [];
    let key = REGISTRY;
    let revision: number | undefined;
    let newest: KeyValue | undefined;
    for (;;) {
      const page = await this.#store.range({ key, rangeEnd, limit: PAGE_KEYS, revision });
      revision ??= page.revision;
      for (const stored of page.kvs) {
        if (stored.modRevision > (newest?.modRevision ?? 0)) newest = stored;
        if (this.#keys.find(stored.key) === undefined) {
          this.#leave(stored);
          continue;
        }
        const kv = inOwnForm(stored);
        if (kv.unreadable !== undefined) unreadable.push(kv);
        else this.#keep(found, kv);
      }
      const last = page.kvs.at(-1);
      if (last === undefined || page.kvs.length < PAGE_KEYS) break;
      key = `${last.key}\0`;
    }
    if (this.#stopped) return;
    for (const cache of this.#caches) cache.reset(found.get(cache) ?? [], revision);
    for (const kv of unreadable) this.#putUnreadable(kv);
    this.#revision = revision;
    this.#synced = true;
    this.#log.info('watch cache loaded', { revision });
    this.#openWatch(revision + 1, newest);
    this.#advanced();
  }

  /**
   * Stores a key that has no cache in `#rest`. Copies the value, because it is a slice of a larger response
   * that would otherwise stay in memory.
   */
  #leave(kv: KeyValue): void {
    this.#rest.set(kv.key, { ...kv, value: Uint8Array.from(kv.value) });
  }

  #keep(found: Map<ResourceCache, CacheEntry[]>, { key, modRevision, value }: KeyValue): void {
    const at = this.#keys.find(key);
    if (at === undefined) return;
    const entry = this.#parse(key, () => CacheEntry.fromStored(at.key, modRevision, value, 'ADDED'));
    if (entry === undefined) return;
    const list = found.get(at.cache);
    if (list === undefined) found.set(at.cache, [entry]);
    else list.push(entry);
  }

  #openWatch(startRevision: number, newest: KeyValue | undefined): void {
    this.#watch = followStore(
      { store: this.#store, clock: this.#clock },
      { key: REGISTRY, rangeEnd: prefixEnd(REGISTRY), startRevision, newest },
      {
        onEvents: (events, revision) => {
          try {
            for (const event of events) this.#apply(event);
          } catch (error) {
            throw new SharedStateError('CACHE-2', error instanceof Error ? error.stack : String(error));
          }
          this.#reached(Math.max(revision, this.#revision));
        },
        onProgress: (revision) => this.#reached(Math.max(revision, this.#revision)),
        onReplaced: () =>
          this.#replaced('the data in etcd may have been replaced, reloading the watch cache'),
        onClosed: (reason, error) => {
          this.#log.warn('the etcd watch ended, reloading the watch cache', { reason, err: error?.message });
          this.#synced = false;
          void this.#reload();
        },
      },
    );
  }

  async #reload(): Promise<void> {
    await this.#clock.sleep(RELOAD_PAUSE_MS);
    await this.#loadWithRetries();
  }

  #apply(event: StoreEvent): void {
    const storeKey = event.type === 'put' ? event.kv.key : event.key;
    const at = this.#keys.find(storeKey);
    if (at === undefined) {
      if (event.type === 'delete') this.#rest.delete(storeKey);
      else this.#leave(event.kv);
      return;
    }
    const nowMs = this.#clock.monotonic();
    if (event.type === 'delete') return at.cache.delete(at.key, event.modRevision, nowMs);
    const kv = inOwnForm(event.kv);
    if (kv.unreadable !== undefined) this.#putUnreadable(kv);
    else this.#parse(storeKey, () => at.cache.put(at.key, kv.modRevision, kv.value, nowMs));
  }

  #putUnreadable({ key, unreadable }: KeyValue): void {
    const at = this.#keys.find(key);
    this.#log.error('a value in etcd cannot be read', { key, err: unreadable });
    at?.cache.putUnreadable(at.key, unreadable ?? '');
  }

  /**
   * Parses a stored value. If it is not an API object, another program wrote it, so it is logged and skipped.
   */
  #parse<T>(storeKey: string, read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof TypeError || error instanceof RangeError))
        throw error;
      this.#log.error('a value in etcd is not an API object', {
        key: storeKey,
        err: errorMessage(error),
      });
      return undefined;
    }
  }

  #reached(revision: number): void {
    assertShared(revision >= this.#revision, 'CACHE-1');
    this.#revision = revision;
    this.#advanced();
  }

  #advanced(): void {
    for (const waiter of this.#waiters) if (waiter.revision <= this.#revision) waiter.resolve(true);
    for (const listener of this.#listeners) contain(this.#log, 'cache listener', listener);
  }

  #requestProgressAfter(delayMs: number): void {
    this.#progressTimer ??= this.#clock.setTimer(delayMs, () => {
      this.#progressTimer = undefined;
      if (this.#waiters.size === 0 || this.#stopped) return;
      this.#watch?.requestProgress();
      this.#requestProgressAfter(PROGRESS_EVERY_MS);
    });
  }

  #tendCaches(): void {
    this.#bookmarkTimer = this.#clock.setTimer(BOOKMARK_EVERY_MS, () => this.#tendCaches());
    if (!this.#synced) return;
    for (const cache of this.#caches) {
      cache.bookmark(this.#revision);
      cache.trimHistory(this.#clock.monotonic());
    }
  }
}
