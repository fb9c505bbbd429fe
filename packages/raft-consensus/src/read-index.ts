/**
 * Implements linearizable reads without log entries (thesis §6.4). After a read arrives, a quorum must
 * confirm that this member is still the leader. The read may then see everything that is committed.
 *
 * Reads are collected until the next Ready, and one round of heartbeats then confirms them all. Rounds are
 * numbered, so that a delayed response to an old heartbeat can never confirm a newer read (RAFT-9).
 */
import type { NodeId, ReadContext } from './types.ts';

export interface ReadRequest {
  readonly from: NodeId;
  readonly context: ReadContext;
}

export interface ReadBatch {
  readonly round: number;
  /** The commit index when the round began. */
  readonly index: number;
  readonly requests: readonly ReadRequest[];
}

export class ReadRounds {
  /** The number of the latest read-index round. It is sent with every heartbeat. */
  round = 0;
  #waiting: ReadRequest[] = [];
  #open: ReadBatch[] = [];
  #pendingCount = 0;
  readonly #pendingMax: number;

  constructor(pendingMax: number) {
    this.#pendingMax = pendingMax;
  }

  /** Queues a read for the next round. Returns false if too many reads are already pending. */
  add(request: ReadRequest): boolean {
    if (this.#pendingCount >= this.#pendingMax) return false;
    this.#pendingCount++;
    this.#waiting.push(request);
    return true;
  }

  hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  begin(commit: number): void {
    this.round++;
    this.#open.push({ round: this.round, index: commit, requests: this.#waiting });
    this.#waiting = [];
  }

  /**
   * Call this when a quorum has confirmed `round`. Removes and returns the reads of that round and of all
   * earlier rounds.
   */
  confirm(round: number): ReadBatch[] {
    const open = this.#open.findIndex((batch) => batch.round > round);
    const confirmed = this.#open.splice(0, open === -1 ? this.#open.length : open);
    for (const batch of confirmed) this.#pendingCount -= batch.requests.length;
    return confirmed;
  }
}
