/**
 * Delivers changes to the clients that watch a range of keys. A synced watcher gets each change from
 * `publish` as soon as it is applied. One that starts in the past, or reads too slowly, is served by
 * `catchUp` from the store's history until it is synced. The history therefore replaces a queue for each
 * client.
 *
 * In etcd: `watchableStore`, with `notify` and `syncWatchers`, in server/storage/mvcc/watchable_store.go.
 *
 * Invariants
 *   WATCH-1  a watcher gets each matching change exactly once, in revision order, and a revision is never
 *            split
 *   WATCH-2  a watcher that needs a compacted revision is cancelled, so it never sees a gap
 *   WATCH-3  nothing below a watcher's start revision is delivered, even if the start revision is in the
 *            future
 */
import { type Event, EventType, type KeyValue, WatchFilter } from '@kubelab/rpc/etcd';
import { isTombstone, type KeyVersion } from './key-version.ts';
import { isInRange, type KeyRange } from './keys.ts';
import type { MvccStore } from './mvcc-store.ts';

/** One watch: its range, its position, and the sink for its events. */
export interface Watcher {
  readonly range: KeyRange;
  readonly filters: readonly number[];
  readonly prevKv: boolean;
  /** All events before this revision were delivered, or are not wanted. */
  nextRevision: number;
  readonly sink: WatchSink;
}

export interface WatchSink {
  /**
   * Returns false while the client cannot keep up. The watcher then falls behind until `catchUp` is called.
   */
  isWritable(): boolean;
  /** Delivers all events of one or more complete revisions. `revision` is the store's current revision. */
  events(watcher: Watcher, events: readonly Event[], revision: number): void;
  /** Called when a revision that the watcher still needs was compacted. The watcher gets no more events. */
  compacted(watcher: Watcher, compactRevision: number): void;
  /**
   * Called when the watcher has fallen behind. The sink must call `catchUp` once the client can accept more
   * data.
   */
  behind(watcher: Watcher): void;
}

/** The maximum number of changes that one `catchUp` call examines. */
const CATCH_UP_CHANGES_MAX = 2000;
const CATCH_UP_EVENTS_MAX = 500;

export class WatchHub {
  readonly #store: () => MvccStore;
  readonly #syncedKeys = new Map<string, Set<Watcher>>();
  readonly #syncedRanges = new Set<Watcher>();
  readonly #unsynced = new Set<Watcher>();
  /** Number of events delivered so far. */
  eventCount = 0;

  constructor(store: () => MvccStore) {
    this.#store = store;
  }

  get size(): number {
    const onKeys = this.#syncedKeys.values().reduce((sum, { size }) => sum + size, 0);
    return this.#unsynced.size + this.#syncedRanges.size + onKeys;
  }
  /** Number of watchers that are behind. */
  get slowCount(): number {
    return this.#unsynced.size;
  }

  add(watcher: Watcher): void {
    if (watcher.nextRevision > this.#store().revision) this.#setSynced(watcher);
    else this.#unsynced.add(watcher);
  }

  remove(watcher: Watcher): void {
    this.#unsynced.delete(watcher);
    this.#clearSynced(watcher);
  }

  isSynced(watcher: Watcher): boolean {
    return !this.#unsynced.has(watcher);
  }

  /** Delivers the changes of one revision, which has just been applied. */
  publish(changes: readonly KeyVersion[]): void {
    const revision = changes[0]?.modRevision;
    if (revision === undefined) return;
    const interested = new Map<Watcher, KeyVersion[]>();
    const note = (watcher: Watcher, change: KeyVersion): void => {
      if (!wants(watcher, change)) return;
      const list = interested.get(watcher);
      if (list === undefined) interested.set(watcher, [change]);
      else list.push(change);
    };
    for (const change of changes) {
      for (const watcher of this.#syncedKeys.get(change.history.text) ?? []) note(watcher, change);
      for (const watcher of this.#syncedRanges) {
        if (isInRange(watcher.range, change.history.text)) note(watcher, change);
      }
    }
    for (const [watcher, matching] of interested) {
      if (watcher.sink.isWritable()) {
        watcher.nextRevision = revision + 1;
        this.eventCount += matching.length;
        watcher.sink.events(watcher, eventsOf(watcher, matching), revision);
      } else {
        watcher.nextRevision = revision;
        this.#fallBehind(watcher);
      }
    }
  }

  /** Delivers the next batch of history. Returns true if more can follow immediately. */
  catchUp(watcher: Watcher): boolean {
    if (!this.#unsynced.has(watcher) || !watcher.sink.isWritable()) return false;
    const store = this.#store();
    if (watcher.nextRevision < store.compactRevision) {
      this.remove(watcher);
      watcher.sink.compacted(watcher, store.compactRevision);
      return false;
    }
    const { log, start } = store.changesSince(watcher.nextRevision);
    const matching: KeyVersion[] = [];
    let at = start;
    for (; at < log.length; at++) {
      const change = log[at];
      if (change === undefined) break;
      const isNewRevision = change.modRevision !== log[at - 1]?.modRevision;
      const isFull = at - start >= CATCH_UP_CHANGES_MAX || matching.length >= CATCH_UP_EVENTS_MAX;
      if (isNewRevision && isFull) break;
      if (isInRange(watcher.range, change.history.text) && wants(watcher, change)) matching.push(change);
    }
    const isDone = at >= log.length;
    watcher.nextRevision = isDone ? store.revision + 1 : (log[at]?.modRevision ?? store.revision + 1);
    if (isDone) {
      this.#unsynced.delete(watcher);
      this.#setSynced(watcher);
    }
    this.eventCount += matching.length;
    if (matching.length > 0) watcher.sink.events(watcher, eventsOf(watcher, matching), store.revision);
    return !isDone;
  }

  /**
   * Called after the store's state was replaced with a newer one. Each watcher continues from the revision
   * that it had reached.
   */
  restored(): void {
    const { revision } = this.#store();
    const synced = [...this.#syncedRanges, ...[...this.#syncedKeys.values()].flatMap((set) => [...set])];
    for (const watcher of synced) if (watcher.nextRevision <= revision) this.#fallBehind(watcher);
  }

  /**
   * Called before the store's state is replaced. Updates `nextRevision` of every synced watcher, because that
   * field is not maintained while a watcher keeps up.
   */
  beforeRestore(): void {
    const next = this.#store().revision + 1;
    const synced = [...this.#syncedRanges, ...[...this.#syncedKeys.values()].flatMap((set) => [...set])];
    for (const watcher of synced) watcher.nextRevision = Math.max(watcher.nextRevision, next);
  }

  #fallBehind(watcher: Watcher): void {
    this.#clearSynced(watcher);
    this.#unsynced.add(watcher);
    watcher.sink.behind(watcher);
  }

  #setSynced(watcher: Watcher): void {
    if (watcher.range.end !== undefined) {
      this.#syncedRanges.add(watcher);
      return;
    }
    const { start } = watcher.range;
    const set = this.#syncedKeys.get(start) ?? new Set();
    this.#syncedKeys.set(start, set.add(watcher));
  }

  #clearSynced(watcher: Watcher): void {
    this.#syncedRanges.delete(watcher);
    const set = this.#syncedKeys.get(watcher.range.start);
    if (set?.delete(watcher) === true && set.size === 0) this.#syncedKeys.delete(watcher.range.start);
  }
}

function wants(watcher: Watcher, change: KeyVersion): boolean {
  if (change.modRevision < watcher.nextRevision) return false;
  if (watcher.filters.length === 0) return true;
  return !watcher.filters.includes(isTombstone(change) ? WatchFilter.NODELETE : WatchFilter.NOPUT);
}

function eventsOf(watcher: Watcher, changes: readonly KeyVersion[]): Event[] {
  return changes.map((change) => ({
    type: isTombstone(change) ? EventType.DELETE : EventType.PUT,
    kv: change,
    prevKv: watcher.prevKv ? previousOf(change) : null,
  }));
}

function previousOf(change: KeyVersion): KeyValue | null {
  const { previous } = change;
  return previous === undefined || isTombstone(previous) ? null : previous;
}
