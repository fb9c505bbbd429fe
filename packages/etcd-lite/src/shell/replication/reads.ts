import type { Clock, Timer } from '@kubelab/component-base';
import type { ReadOutcome, ReadState } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';

export interface ReadsOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /**
   * The starting value for the context numbers that identify read-index requests. It prevents a response to a
   * request from before a restart from being matched to a new request.
   */
  readonly firstContext: number;
  readonly readIndex: (context: string) => ReadOutcome;
  readonly applied: () => number;
  /** Must ensure that `beforeRound` is called soon. */
  readonly wake: () => void;
}

interface Batch {
  readonly done: PromiseWithResolvers<void>;
  readonly deadlineMs: number;
  askedMs: number;
  context: string;
}

/** A read-index request is repeated after this time, because the message or the leader may be lost. */
const RETRY_MS = 500;

/**
 * Linearizable reads. All reads of one event loop iteration share one read-index request to the leader, and
 * wait until this member has applied everything up to the returned index.
 * Invariants
 *   READ-1  a read is served from a state that contains every write acknowledged before the read arrived
 */
export class LinearizableReads {
  readonly #options: ReadsOptions;
  #next: Batch | undefined;
  readonly #asked = new Map<string, Batch>();
  #confirmed: { index: number; batch: Batch }[] = [];
  #contextCount: number;
  #timer: Timer | undefined;
  /** Number of read-index requests that were repeated. */
  slowCount = 0;
  /** Number of read-index requests that were abandoned. */
  failedCount = 0;

  constructor(options: ReadsOptions) {
    this.#options = options;
    this.#contextCount = options.firstContext;
  }

  /** Resolves when local state may be read. */
  wait(): Promise<void> {
    const { clock, timeoutMs, wake } = this.#options;
    const nowMs = clock.monotonic();
    this.#next ??= { done: Promise.withResolvers(), deadlineMs: nowMs + timeoutMs, askedMs: 0, context: '' };
    const batch = this.#next;
    wake();
    return batch.done.promise;
  }

  beforeRound(): void {
    const batch = this.#next;
    if (batch === undefined) return;
    this.#next = undefined;
    this.#ask(batch);
  }

  answered(reads: readonly ReadState[]): void {
    for (const { context, index } of reads) {
      const batch = this.#asked.get(context);
      if (batch === undefined) continue;
      this.#asked.delete(context);
      this.#confirmed.push({ index, batch });
    }
    this.appliedTo(this.#options.applied());
  }

  appliedTo(index: number): void {
    if (this.#confirmed.length === 0) return;
    const ready = this.#confirmed.filter((each) => each.index <= index);
    if (ready.length === 0) return;
    this.#confirmed = this.#confirmed.filter((each) => each.index > index);
    for (const { batch } of ready) batch.done.resolve();
  }

  /**
   * Called when the leader changes. Resends pending read-index requests, because the new leader has not seen
   * them.
   */
  leaderKnown(): void {
    for (const batch of [...this.#asked.values()]) this.#ask(batch);
  }

  stop(): void {
    this.#timer?.cancel();
    const batches = [...this.#asked.values(), ...this.#confirmed.map(({ batch }) => batch)];
    if (this.#next !== undefined) batches.push(this.#next);
    for (const { done } of batches) done.reject(new EtcdError('stopped'));
    this.#asked.clear();
    this.#confirmed = [];
    this.#next = undefined;
  }

  #ask(batch: Batch): void {
    this.#asked.delete(batch.context);
    // Use a new context for each attempt, because a late response to the previous attempt might come from a
    // deposed leader.
    batch.context = String(++this.#contextCount);
    batch.askedMs = this.#options.clock.monotonic();
    this.#asked.set(batch.context, batch);
    this.#options.readIndex(batch.context);
    this.#startTimer();
  }

  #startTimer(): void {
    if (this.#timer !== undefined) return;
    const { clock, wake } = this.#options;
    this.#timer = clock.setTimer(RETRY_MS, () => {
      this.#timer = undefined;
      if (this.#asked.size === 0) return;
      const nowMs = clock.monotonic();
      for (const batch of [...this.#asked.values()]) {
        if (nowMs >= batch.deadlineMs) {
          this.#asked.delete(batch.context);
          this.failedCount++;
          batch.done.reject(new EtcdError('timeout'));
        } else if (nowMs - batch.askedMs >= RETRY_MS) {
          this.slowCount++;
          this.#ask(batch);
        }
      }
      this.#startTimer();
      wake();
    });
  }
}
