/**
 * The in-memory log: all entries since the last compaction, and five positions in it.
 *
 *   snapshotIndex ≤ applied ≤ applying ≤ commit ≤ lastIndex          stable ≤ offered ≤ lastIndex
 *
 * `applying` and `offered` are the last indexes that a Ready has handed to the driver, to apply and to write
 * respectively. `applied` and `stable` are the last indexes that the driver has acknowledged.
 * Right after a snapshot is restored, `applied` is behind `snapshotIndex` until the Ready is advanced.
 *
 * In etcd: `raftLog` in log.go, and `unstable` in log_unstable.go of etcd-io/raft.
 */
import { assert } from './assert.ts';
import type { Entry, InitialState, Snapshot } from './types.ts';

/**
 * A log write that the driver has not finished yet. If the log is truncated in the meantime, `lastIndex` is
 * lowered to exclude the truncated entries.
 */
export interface LogWrite {
  lastIndex: number;
}

export class RaftLog {
  snapshotIndex: number;
  snapshotTerm: number;
  commit: number;
  applied: number;
  applying: number;
  offered: number;
  stable: number;
  /** A restored snapshot that has not been returned in a Ready yet. */
  pendingSnapshot: Snapshot | undefined = undefined;

  #entries: Entry[];
  #writes: LogWrite[] = [];
  /**
   * The indexes of the log's conf-change entries, ascending. There are few, and they are checked before each
   * campaign.
   */
  #confIndexes: number[] = [];

  constructor(initial: InitialState) {
    const { snapshotIndex, snapshotTerm, entries } = initial.log;
    this.snapshotIndex = snapshotIndex;
    this.snapshotTerm = snapshotTerm;
    this.#entries = [];
    this.#push(entries);
    this.applied = initial.applied ?? snapshotIndex;
    this.applying = this.applied;
    // Applied entries and snapshots are always committed, even if the stored commit index is older.
    this.commit = Math.max(initial.hardState.commit, this.applied, snapshotIndex);
    this.offered = this.lastIndex;
    this.stable = this.lastIndex;
    assert(this.applied >= snapshotIndex, 'RAFT-6', `applied ${this.applied} is before the log's beginning`);
    assert(
      this.commit <= this.lastIndex,
      'RAFT-5',
      `stored commit ${this.commit} is beyond the log ${this.lastIndex}`,
    );
  }

  get firstIndex(): number {
    return this.snapshotIndex + 1;
  }

  get lastIndex(): number {
    return this.snapshotIndex + this.#entries.length;
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.snapshotTerm;
  }

  /** Returns the term of an entry, or undefined if the entry is compacted or does not exist yet. */
  termAt(index: number): number | undefined {
    if (index === this.snapshotIndex) return this.snapshotTerm;
    return this.#entries[index - this.snapshotIndex - 1]?.term;
  }

  matches(index: number, term: number): boolean {
    return this.termAt(index) === term;
  }

  /**
   * Reports whether the given log is at least as up to date as this one. The last terms are compared first,
   * and then the lengths (Raft §5.4.1).
   */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /**
   * Returns the entries with indexes `from` through `to`, stopping before they exceed `bytesMax`. The first
   * entry is returned even if it alone exceeds that limit.
   */
  slice(from: number, to: number, bytesMax = Number.POSITIVE_INFINITY): Entry[] {
    assert(from > this.snapshotIndex, 'RAFT-7', `entry ${from} has been compacted`);
    const start = from - this.snapshotIndex - 1;
    const limit = Math.min(to - this.snapshotIndex, this.#entries.length);
    let bytes = 0;
    let end = start;
    for (; end < limit; end++) {
      bytes += this.#entries[end]?.data.length ?? 0;
      if (bytes > bytesMax && end > start) break;
    }
    return this.#entries.slice(start, end);
  }

  /** Returns the total data size in bytes of the entries from..to (inclusive). */
  bytesOf(from: number, to: number): number {
    let bytes = 0;
    for (let i = from; i <= to; i++) bytes += this.#entries[i - this.snapshotIndex - 1]?.data.length ?? 0;
    return bytes;
  }

  /** Appends a leader's own new entries (RAFT-3: a leader only appends). */
  append(entries: readonly Entry[]): void {
    this.#push(entries);
  }

  /**
   * Appends the leader's entries on a follower, truncating any conflicting tail. Returns the last matching
   * index.
   */
  follow(prevIndex: number, entries: readonly Entry[]): number {
    const isNew = (entry: Entry): boolean => !this.matches(entry.index, entry.term);
    const from = entries.findIndex(isNew);
    const conflict = entries[from];
    if (conflict !== undefined) {
      assert(
        conflict.index > this.commit,
        'RAFT-7',
        `entry ${conflict.index} conflicts below commit ${this.commit}`,
      );
      if (conflict.index <= this.lastIndex) this.#truncate(conflict.index);
      this.#push(from === 0 ? entries : entries.slice(from));
    }
    return prevIndex + entries.length;
  }

  /** Advances the commit index. RAFT-5: it never decreases or passes the end of the log. */
  commitTo(index: number): void {
    if (index <= this.commit) return;
    assert(index <= this.lastIndex, 'RAFT-5', `commit ${index} is beyond the log ${this.lastIndex}`);
    this.commit = index;
  }

  /**
   * Returns the index and term of the last entry at or before `index` whose term is at most `term`. The
   * returned term is 0 if that entry is compacted. After a rejected append, the leader and the follower both
   * use this to skip whole terms. A binary search works because terms never decrease along a log.
   */
  lastAtOrBelowTerm(index: number, term: number): { index: number; term: number } {
    let low = this.snapshotIndex;
    let high = Math.min(index, this.lastIndex);
    if (high < low || this.snapshotTerm > term) return { index: Math.min(index, low), term: 0 };
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.termAt(middle) ?? 0) <= term) low = middle;
      else high = middle - 1;
    }
    return { index: low, term: this.termAt(low) ?? 0 };
  }

  /** Reports whether a configuration change is committed but not yet applied. */
  hasUnappliedConf(): boolean {
    return this.#confIndexes.some((index) => index > this.applied && index <= this.commit);
  }

  /**
   * Replaces the whole log with the snapshot. This is safe, because all entries up to the snapshot's index
   * are committed.
   */
  restore(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    assert(index > this.commit, 'RAFT-7', `snapshot ${index} is not ahead of commit ${this.commit}`);
    this.#entries = [];
    this.#confIndexes = [];
    for (const write of this.#writes) write.lastIndex = 0;
    this.snapshotIndex = index;
    this.snapshotTerm = term;
    this.commit = index;
    this.offered = index;
    this.applying = index;
    this.stable = 0;
    this.pendingSnapshot = snapshot;
  }

  compact(index: number): void {
    if (index <= this.snapshotIndex) return;
    assert(index <= this.applied, 'RAFT-6', `compact ${index} is beyond applied ${this.applied}`);
    this.snapshotTerm = this.termAt(index) ?? 0;
    this.#entries = this.#entries.slice(index - this.snapshotIndex);
    this.snapshotIndex = index;
    this.#confIndexes = this.#confIndexes.filter((conf) => conf > index);
  }

  /**
   * Returns the entries that have not yet been passed to the driver for writing, and records the pending
   * write.
   */
  takeUnwritten(): { entries: Entry[]; write: LogWrite } {
    const entries = this.offered < this.lastIndex ? this.slice(this.offered + 1, this.lastIndex) : [];
    this.offered = this.lastIndex;
    const write = { lastIndex: this.offered };
    this.#writes.push(write);
    return { entries, write };
  }

  /** Records that the oldest pending write is durable. */
  written(write: LogWrite): void {
    assert(this.#writes.shift() === write, 'RAFT-12', 'writes must be acknowledged in order');
    this.stable = Math.max(this.stable, write.lastIndex);
    assert(this.stable <= this.offered, 'RAFT-8', `stable ${this.stable} is beyond offered ${this.offered}`);
  }

  /**
   * Returns the committed entries that have not yet been passed to the driver for applying. RAFT-6: each is
   * returned once, in order.
   */
  takeCommitted(bytesMax: number): Entry[] {
    if (this.applying >= this.commit) return [];
    const entries = this.slice(this.applying + 1, this.commit, bytesMax);
    this.applying += entries.length;
    return entries;
  }

  appliedTo(index: number): void {
    assert(
      index >= this.applied && index <= this.commit,
      'RAFT-6',
      `applied ${this.applied} → ${index} of ${this.commit}`,
    );
    this.applied = index;
  }

  #push(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const next = this.lastIndex + 1;
      assert(entry.index === next, 'RAFT-7', `entry ${entry.index} where ${next} is expected`);
      assert(entry.term >= this.lastTerm, 'RAFT-7', `entry ${entry.index} has a term below ${this.lastTerm}`);
      this.#entries.push(entry);
      if (entry.type === 'conf-change') this.#confIndexes.push(entry.index);
    }
  }

  #truncate(from: number): void {
    this.#entries.length = from - this.snapshotIndex - 1;
    this.offered = Math.min(this.offered, from - 1);
    this.stable = Math.min(this.stable, from - 1);
    for (const write of this.#writes) write.lastIndex = Math.min(write.lastIndex, from - 1);
    while ((this.#confIndexes.at(-1) ?? 0) >= from) this.#confIndexes.pop();
  }
}
