/**
 * Stores keys with their history, which is called multi-version concurrency control (MVCC). A write never
 * replaces a value. It adds a version with the next revision, a counter for the whole store, and a deletion
 * adds a tombstone. Kubernetes shows a revision as `resourceVersion`.
 *
 * The history lets `range` read the store as it was at an earlier revision, and lets a watch catch up with
 * `changesSince`. `compact` discards the history before a revision. All changes of one transaction
 * (`MvccTxn`) share a revision, and are numbered within it by `sub`.
 *
 * In etcd: `store` in server/storage/mvcc/kvstore.go, and `keyIndex` in server/storage/mvcc/key_index.go.
 * etcd keeps the values in a bbolt file, and etcd-lite keeps them in memory.
 *
 * Invariants
 *   MVCC-1  a key's versions have strictly ascending revisions
 *   MVCC-2  the revision grows by exactly one with each transaction that changes anything
 *   MVCC-3  the log holds every change at or after the compaction revision, in order, and nothing else
 */
import { assert } from '@kubelab/component-base';
import { EMPTY_BYTES } from '@kubelab/rpc';
import type { LeaseId } from '@kubelab/rpc/etcd';
import { EtcdError } from '../errors.ts';
import { CountedTree } from './counted-tree.ts';
import { KeyHistory, KeyVersion, type VersionRecord } from './key-version.ts';
import { BEYOND_ALL_KEYS, type KeyRange, type KeyText } from './keys.ts';
import { type Slab, Slabs } from './slabs.ts';
import type { WireKeyValue } from './wire-key-value.ts';

/** The revision of an empty store. The first write creates revision 2. */
export const FIRST_REVISION = 1;

export interface RangeResult {
  readonly kvs: KeyVersion[];
  /** The number of all matches, including those beyond the limit. */
  readonly count: number;
}

export interface PageLimits {
  readonly keysMax: number;
  readonly bytesMax: number;
}
export interface Page {
  readonly kvs: KeyVersion[];
  readonly next: KeyText | undefined;
}

export class MvccStore {
  #revision = FIRST_REVISION;
  #compactRevision = -1;
  /** The index of all key histories. Its counts include only the keys that exist at the newest revision. */
  readonly #index = new CountedTree<KeyHistory>((history) => history.isLive);
  readonly #slabs = new Slabs();
  #log: KeyVersion[] = [];
  /** The total size in bytes of the keys and values of all retained versions. */
  #bytes = 0;
  /** Number of `walk()` calls in progress. Sweeping waits for them. */
  #walkers = 0;
  /**
   * The position in the change log that the cleanup after a compaction has reached. Undefined if no cleanup
   * is pending.
   */
  #sweptTo: number | undefined;

  get revision(): number {
    return this.#revision;
  }
  /** The oldest revision that can still be read. */
  get compactRevision(): number {
    return this.#compactRevision;
  }
  get bytes(): number {
    return this.#bytes;
  }
  get keyCount(): number {
    return this.#index.size;
  }

  get(key: KeyText, revision: number): KeyVersion | undefined {
    return this.#index.get(key)?.at(revision);
  }

  /**
   * Reads a key range at `revision`, where 0 means the latest. Throws if the revision is compacted or in the
   * future. `at` is the revision that counts as the latest. A transaction sets it in order to see its own
   * writes.
   */
  range(range: KeyRange, revision: number, limit = 0, at = this.#revision): RangeResult {
    if (revision > at) throw new EtcdError('futureRevision');
    const wanted = revision <= 0 ? at : revision;
    if (wanted < this.#compactRevision) throw new EtcdError('compacted');
    const kvs: KeyVersion[] = [];
    if (range.end === undefined) {
      const found = this.get(range.start, wanted);
      return { kvs: found === undefined ? kvs : [found], count: found === undefined ? 0 : 1 };
    }
    if (wanted < at) return this.#rangeOfThePast(range.start, range.end, wanted, limit);
    const count = this.#index.count(range.start, range.end);
    if (count === 0) return { kvs, count };
    this.#index.forRange(range.start, range.end, ({ latest, isLive }) => {
      if (isLive && latest !== undefined) kvs.push(latest);
      return limit === 0 || kvs.length < limit;
    });
    return { kvs, count };
  }

  /**
   * Reads a range at a past revision. Every key in the range must be visited to get the count, because the
   * index only has counts for the current revision.
   */
  #rangeOfThePast(start: KeyText, end: KeyText, revision: number, limit: number): RangeResult {
    const kvs: KeyVersion[] = [];
    let count = 0;
    this.#index.forRange(start, end, (history) => {
      const found = history.at(revision);
      if (found !== undefined) {
        count++;
        if (limit === 0 || count <= limit) kvs.push(found);
      }
      return true;
    });
    return { kvs, count };
  }

  /**
   * Reads one page of a range. Visits at most `keysMax` keys and stops soon after `bytesMax` bytes. `next` is
   * the start of the next page, or undefined after the last page. Throws the same errors as `range`.
   */
  page(range: KeyRange, revision: number, { keysMax, bytesMax }: PageLimits): Page {
    if (revision > this.#revision) throw new EtcdError('futureRevision');
    if (revision < this.#compactRevision) throw new EtcdError('compacted');
    const kvs: KeyVersion[] = [];
    const { start, end = `${start}\0` } = range;
    let seen = 0;
    let bytes = 0;
    let next: KeyText | undefined;
    this.#index.forRange(start, end, (history) => {
      const found = history.at(revision);
      if (found !== undefined) {
        kvs.push(found);
        bytes += found.wireLength;
      }
      if (++seen < keysMax && bytes < bytesMax) return true;
      // The smallest possible key after this one.
      next = `${history.text}\0`;
      return false;
    });
    return { kvs, next: next !== undefined && next < end ? next : undefined };
  }

  /** Starts a transaction, whose changes are invisible before `commit`. There may be only one at a time. */
  begin(): MvccTxn {
    return new MvccTxn(this, this.#revision + 1);
  }

  /** Appends a new version of the key. Called by `MvccTxn`. */
  put(key: KeyText, value: Uint8Array, lease: LeaseId, modRevision: number, sub: number): KeyVersion {
    const history = this.#historyOf(key);
    const previous = history.isLive ? history.latest : undefined;
    const createRevision = previous?.createRevision ?? modRevision;
    const version = (previous?.version ?? 0) + 1;
    const made = this.#write(history, { createRevision, modRevision, version, lease, sub }, value);
    return this.#append(made);
  }

  /** Appends a tombstone to the key's history. Called by `MvccTxn`. */
  writeTombstone(history: KeyHistory, modRevision: number, sub: number): KeyVersion {
    const numbers = { createRevision: 0, modRevision, version: 0, lease: 0, sub };
    return this.#append(this.#write(history, numbers, EMPTY_BYTES));
  }

  #historyOf(key: KeyText): KeyHistory {
    const known = this.#index.get(key);
    if (known !== undefined) return known;
    const history = new KeyHistory(key);
    this.#index.insert(key, history);
    return history;
  }

  #write(history: KeyHistory, numbers: Omit<VersionRecord, 'key' | 'value'>, value: Uint8Array): KeyVersion {
    return KeyVersion.write(history, numbers, value, this.#slabs);
  }

  #append(version: KeyVersion): KeyVersion {
    const { history } = version;
    const wasLive = history.isLive;
    history.append(version);
    this.#bytes += sizeOf(version);
    if (history.isLive !== wasLive) this.#index.recount(history.text, wasLive ? -1 : 1);
    return version;
  }

  /** Advances the store to `revision` and adds the changes to the log. Called by `MvccTxn`. */
  finish(revision: number, changes: readonly KeyVersion[]): void {
    assert(revision === this.#revision + 1, 'MVCC-2');
    this.#revision = revision;
    for (const change of changes) this.#log.push(change);
  }

  /**
   * Makes everything before `revision` unreadable; `sweep` frees the memory later. Throws if `revision` is
   * compacted already or in the future.
   */
  compact(revision: number): void {
    if (revision <= this.#compactRevision) throw new EtcdError('compacted');
    if (revision > this.#revision) throw new EtcdError('futureRevision');
    this.#compactRevision = revision;
    this.#sweptTo = 0;
  }

  /**
   * Returns the change log, oldest first, and the index of the first change at or after revision `from`,
   * which must not be compacted.
   */
  changesSince(from: number): { readonly log: readonly KeyVersion[]; readonly start: number } {
    assert(from >= this.#compactRevision, 'MVCC-3');
    return { log: this.#log, start: firstAtLeast(this.#log, from) };
  }

  /**
   * Yields the history of every key, in key order. It yields them in batches, so that other work can run in
   * between.
   */
  *walk(sliceKeys: number): Generator<readonly KeyHistory[]> {
    this.#walkers++;
    try {
      for (let from: KeyText = ''; ;) {
        const slice: KeyHistory[] = [];
        this.#index.forRange(from, BEYOND_ALL_KEYS, (history) => {
          slice.push(history);
          return slice.length < sliceKeys;
        });
        const last = slice.at(-1);
        if (last === undefined) return;
        // Continue from the smallest possible key that sorts after `last`.
        from = `${last.text}\0`;
        yield slice;
      }
    } finally {
      this.#walkers--;
    }
  }

  histories(): Generator<KeyHistory, void, undefined> {
    return this.#index.values();
  }

  /**
   * Creates a store from `versions`. Keys may be in any order, but each key's versions must be in ascending
   * revision order.
   */
  static restore(
    revision: number,
    compactRevision: number,
    versions: Iterable<VersionRecord>,
    textOf: (key: Uint8Array) => KeyText,
  ): MvccStore {
    const { store, add, finish } = MvccStore.restoring();
    for (const version of versions)
      add(store.#write(store.#historyOf(textOf(version.key)), version, version.value));
    return finish(revision, compactRevision);
  }

  /** Like `restore`, but for key versions that are already in memory, in the store's own format. */
  static restoring() {
    const store = new MvccStore();
    let log: KeyVersion[] = [];
    const add = (version: KeyVersion): KeyVersion => {
      log.push(version);
      return store.#append(version);
    };
    return {
      store,
      add,
      /** Adds a key version whose bytes are already stored in `slab`. */
      adopt: (wire: WireKeyValue, sub: number, slab: Slab): KeyVersion =>
        add(KeyVersion.adopt(store.#historyOf(wire.key), wire, sub, slab)),
      finish: (revision: number, compactRevision: number): MvccStore => {
        log = log.filter(({ modRevision }) => modRevision >= compactRevision);
        store.#log = log.sort((a, b) => a.modRevision - b.modRevision || a.sub - b.sub);
        assert(
          (log.at(-1)?.modRevision ?? 0) <= revision,
          'MVCC-2',
          "a version is newer than the store's revision",
        );
        store.#revision = revision;
        store.#compactRevision = compactRevision;
        return store;
      },
    };
  }

  /** True while a `walk()` is in progress; sweeping waits for it. */
  get isWalked(): boolean {
    return this.#walkers > 0;
  }
  get isSweepDue(): boolean {
    return this.#sweptTo !== undefined || this.#slabs.isSparse;
  }

  /**
   * Does a small part of the cleanup after a compaction. Returns false if there is nothing to do, or while a
   * `walk()` is in progress.
   */
  sweep(): boolean {
    if (this.#walkers > 0) return false;
    if (this.#sweptTo !== undefined) this.#sweepLog(this.#sweptTo);
    else if (this.#slabs.isSparse) this.#slabs.moveOne();
    else return false;
    return true;
  }

  /**
   * Takes the next batch of entries from the change log, and drops the compacted versions of their keys. Keys
   * that are not in the log have nothing to drop, because the log lists every key that changed up to the
   * compacted revision.
   */
  #sweepLog(from: number): void {
    const revision = this.#compactRevision;
    const upTo = firstAtLeast(this.#log, revision + 1);
    const end = Math.min(upTo, from + SWEEP_CHANGES);
    for (let at = from; at < end; at++) {
      const version = this.#log[at];
      // Skip versions that were already dropped. `#forget` drops all of a key's compacted versions at once,
      // so each key is processed only once.
      if (version?.isKept() === true) this.#forget(version.history, revision);
    }
    this.#sweptTo = end;
    if (end < upTo) return;
    const keepFrom = firstAtLeast(this.#log, revision);
    this.#log = this.#log.slice(keepFrom);
    this.#sweptTo = undefined;
  }

  #forget(history: KeyHistory, revision: number): void {
    for (const version of history.compact(revision)) {
      this.#bytes -= sizeOf(version);
      version.release(this.#slabs);
    }
    if (history.latest === undefined && this.#index.get(history.text) === history)
      this.#index.delete(history.text);
  }
}

/** The number of change log entries that `#sweepLog` processes in one batch after a compaction. */
const SWEEP_CHANGES = 500;

function sizeOf(version: KeyVersion): number {
  return version.history.text.length + version.valueLength;
}

function firstAtLeast(log: readonly KeyVersion[], revision: number): number {
  let low = 0;
  let high = log.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((log[middle]?.modRevision ?? 0) < revision) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The writes of one applied request, which share one revision. */
export class MvccTxn {
  readonly #store: MvccStore;
  readonly #revision: number;
  readonly #changes: KeyVersion[] = [];

  constructor(store: MvccStore, revision: number) {
    this.#store = store;
    this.#revision = revision;
  }

  /** The revision that reads within the transaction see: its own writes are included. */
  get revision(): number {
    return this.#changes.length > 0 ? this.#revision : this.#revision - 1;
  }
  get changes(): readonly KeyVersion[] {
    return this.#changes;
  }

  get(key: KeyText): KeyVersion | undefined {
    return this.#store.get(key, this.revision);
  }

  range(range: KeyRange, revision = 0, limit = 0): RangeResult {
    return this.#store.range(range, revision, limit, this.revision);
  }

  put(key: KeyText, value: Uint8Array, lease: LeaseId): KeyVersion {
    const sub = this.#changes.length;
    const version = this.#store.put(key, value, lease, this.#revision, sub);
    this.#changes.push(version);
    return version;
  }

  /** Deletes the keys in the range and returns the deleted versions. */
  deleteRange(range: KeyRange): KeyVersion[] {
    const { kvs } = this.range(range);
    for (const { history } of kvs) {
      const sub = this.#changes.length;
      this.#changes.push(this.#store.writeTombstone(history, this.#revision, sub));
    }
    return kvs;
  }

  /** Makes the changes visible. The store's revision only advances if there are changes. */
  commit(): void {
    if (this.#changes.length > 0) this.#store.finish(this.#revision, this.#changes);
  }
}
