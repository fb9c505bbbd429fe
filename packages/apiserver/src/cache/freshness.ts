import type { WatchCache } from './watch-cache.ts';

/** As long as a call to etcd may take, because a read that waits here has no other way to get an answer. */
const CATCH_UP_TIMEOUT_MS = 10_000;

/** Thrown if the cache is not synced or does not catch up with etcd in time. */
export class NotFreshError extends Error {
  readonly kind: 'not-synced' | 'behind';
  constructor(kind: NotFreshError['kind']) {
    super(
      kind === 'not-synced' ? 'the watch cache is not synced' : 'the watch cache did not catch up in time',
    );
    this.kind = kind;
  }
}

/**
 * Makes reads from the cache linearizable. After a request arrives, the reader fetches etcd's current
 * revision and waits for the cache to reach it. Readers in the same turn of the event loop share one request
 * to etcd.
 */
export class Freshness {
  readonly #cache: WatchCache;
  #turn: Promise<number> | undefined;

  constructor(cache: WatchCache) {
    this.#cache = cache;
  }

  /**
   * Resolves once the cache contains everything that was acknowledged before this call. Throws NotFreshError
   * or StoreError.
   */
  async upToDate(): Promise<void> {
    if (!this.#cache.isSynced) throw new NotFreshError('not-synced');
    const revision = await this.#storeRevision();
    if (!(await this.#cache.waitFor(revision, CATCH_UP_TIMEOUT_MS))) throw new NotFreshError('behind');
  }

  #storeRevision(): Promise<number> {
    this.#turn ??= new Promise((resolve, reject) => {
      setImmediate(() => {
        this.#turn = undefined;
        this.#cache.storeRevision().then(resolve, reject);
      });
    });
    return this.#turn;
  }
}
