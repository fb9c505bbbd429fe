import {
  type KeyValue,
  type LeaseId,
  type RangeRequest,
  type RangeResult,
  type Store,
  StoreError,
  type StoreEvent,
  type StoreWatch,
  type StoreWatchHandlers,
  type StoreWatchRequest,
  type TxnRequest,
  type TxnResult,
} from '../store/store.ts';

interface Change {
  readonly revision: number;
  readonly key: string;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
}

interface MemoryWatch {
  readonly request: StoreWatchRequest;
  readonly handlers: StoreWatchHandlers;
  /** The next revision to deliver. */
  next: number;
}

/**
 * An in-memory model of etcd for tests, with a change log, revisions, transactions and watches. A watch event
 * is delivered one event loop turn after the write that caused it.
 */
export class MemoryStore implements Store {
  revision = 1;
  compactedRevision = 0;
  /** If set, every call fails with this error. */
  failure: StoreError | undefined;
  readonly #changes: Change[] = [];
  /** The state after all changes, or undefined if it has to be computed again. */
  #latest: Map<string, KeyValue> | undefined;
  readonly #watches = new Set<MemoryWatch>();
  #leaseCount = 0;
  /** Watch events that are queued while `heldBack` is set. */
  #pending: (() => void)[] = [];
  #heldBack = false;

  range(request: RangeRequest): Promise<RangeResult> {
    return this.#call(() => {
      const at = request.revision ?? this.revision;
      if (at > this.revision)
        throw new StoreError('future-revision', 'required revision is a future revision');
      if (at < this.compactedRevision)
        throw new StoreError('compacted', 'required revision has been compacted');
      const state = this.#stateAt(at);
      const all = (
        request.rangeEnd === undefined ? [state.get(request.key) ?? []].flat() : [...state.values()]
      )
        .filter((kv) => inRange(kv.key, request))
        .toSorted((a, b) => (a.key < b.key ? -1 : 1));
      const kvs = request.countOnly === true ? [] : all.slice(0, request.limit ?? all.length);
      return { revision: this.revision, kvs, count: all.length };
    });
  }

  txn(request: TxnRequest): Promise<TxnResult> {
    return this.#call(() => {
      const state = this.#stateAt(this.revision);
      const succeeded = request.compare.every(
        ({ key, modRevision }) => (state.get(key)?.modRevision ?? 0) === modRevision,
      );
      if (!succeeded) {
        return { succeeded, revision: this.revision, found: request.failure.map((key) => state.get(key)) };
      }
      const changes = request.success
        .filter((op) => op.type === 'put' || state.has(op.key))
        .map((op) => ({ key: op.key, value: op.type === 'put' ? op.value : undefined }));
      this.#commit(changes);
      return { succeeded, revision: this.revision, found: [] };
    });
  }

  leaseGrant(_ttlSeconds: number): Promise<LeaseId> {
    return this.#call(() => String(++this.#leaseCount));
  }

  compact(revision: number): Promise<void> {
    this.compactedRevision = revision;
    return Promise.resolve();
  }

  watch(request: StoreWatchRequest, handlers: StoreWatchHandlers): StoreWatch {
    const watch: MemoryWatch = { request, handlers, next: request.startRevision };
    this.#watches.add(watch);
    this.#soon(() => {
      if (request.startRevision <= this.compactedRevision) return this.#end(watch);
      handlers.onConnected?.(this.revision);
      this.#deliver(watch);
    });
    return {
      requestProgress: () =>
        this.#soon(() => {
          // Deliver pending events first, because a progress notification must never overtake an event.
          this.#deliver(watch);
          if (this.#watches.has(watch)) handlers.onProgress(this.revision);
        }),
      close: () => void this.#watches.delete(watch),
    };
  }

  close(): void {
    this.#watches.clear();
  }

  /**
   * Rolls back to a revision, like an etcd that is restored from a snapshot. Each watch reconnects, and still
   * waits for the revision that it expected before the rollback.
   */
  restore(revision: number): void {
    this.#changes.length = this.#changes.findLastIndex((change) => change.revision <= revision) + 1;
    this.revision = revision;
    this.#latest = undefined;
    this.reconnectWatches();
  }

  /**
   * Exchanges the data with another store, like an etcd that restarts with another data directory. Each watch
   * reconnects.
   */
  swapData(other: MemoryStore): void {
    other.#changes.push(...this.#changes.splice(0, Infinity, ...other.#changes.splice(0)));
    [this.revision, other.revision] = [other.revision, this.revision];
    [this.#latest, other.#latest] = [other.#latest, this.#latest];
    this.reconnectWatches();
  }

  reconnectWatches(): void {
    for (const watch of this.#watches)
      this.#soon(() => {
        watch.handlers.onConnected?.(this.revision);
        this.#deliver(watch);
      });
  }

  /** Ends every watch, as a compaction would. */
  breakWatches(): void {
    for (const watch of this.#watches) this.#end(watch);
  }

  /**
   * Pauses or resumes the delivery of watch events and progress notifications. Pausing makes the cache fall
   * behind.
   */
  holdBack(held: boolean): void {
    this.#heldBack = held;
    if (held) return;
    const pending = this.#pending;
    this.#pending = [];
    for (const fn of pending) setImmediate(fn);
  }

  #commit(changes: readonly Omit<Change, 'revision'>[]): void {
    if (changes.length === 0) return;
    this.revision++;
    const revision = this.revision;
    for (const { key, value } of changes) {
      const change = { key, value, revision };
      this.#changes.push(change);
      if (this.#latest !== undefined) apply(this.#latest, change);
    }
    for (const watch of this.#watches) this.#soon(() => this.#deliver(watch));
  }

  #deliver(watch: MemoryWatch): void {
    while (this.#watches.has(watch) && watch.next <= this.revision)
      this.#deliverRevision(watch, watch.next++);
  }

  #deliverRevision({ request, handlers }: MemoryWatch, revision: number): void {
    const events = this.#changes
      .slice(this.#changes.findLastIndex((change) => change.revision < revision) + 1)
      .filter((change) => change.revision === revision && inRange(change.key, request))
      .map(
        ({ key, value }): StoreEvent =>
          value === undefined
            ? { type: 'delete', key, modRevision: revision }
            : { type: 'put', kv: { key, value, modRevision: revision } },
      );
    if (events.length > 0) handlers.onEvents(events, revision);
  }

  #end(watch: MemoryWatch): void {
    this.#watches.delete(watch);
    watch.handlers.onClosed('compacted');
  }

  #stateAt(revision: number): Map<string, KeyValue> {
    if (revision === this.revision && this.#latest !== undefined) return this.#latest;
    const state = new Map<string, KeyValue>();
    for (const change of this.#changes) {
      if (change.revision > revision) break;
      apply(state, change);
    }
    if (revision === this.revision) this.#latest = state;
    return state;
  }

  #soon(fn: () => void): void {
    setImmediate(() => {
      if (this.#heldBack) this.#pending.push(fn);
      else fn();
    });
  }

  async #call<T>(fn: () => T): Promise<T> {
    await Promise.resolve();
    if (this.failure !== undefined) throw this.failure;
    return fn();
  }
}

function apply(state: Map<string, KeyValue>, { key, value, revision }: Change): void {
  if (value === undefined) state.delete(key);
  else state.set(key, { key, value, modRevision: revision });
}

function inRange(
  key: string,
  { key: from, rangeEnd }: { readonly key: string; readonly rangeEnd?: string },
): boolean {
  return rangeEnd === undefined ? key === from : key >= from && key < rangeEnd;
}
