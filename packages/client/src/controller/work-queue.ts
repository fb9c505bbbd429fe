/**
 * WorkQueue — keys waiting to be reconciled; upstream's `util/workqueue` with rate limiting and delayed adds in one class.
 * Invariants
 *   WQ-1  a key is in the queue at most once, however often it is added
 *   WQ-2  a key is never processed twice at the same time; if it is added meanwhile, it is queued again after `done`
 *   WQ-3  if a key is added with a delay several times, the earliest due time applies; an immediate add cancels the delayed ones
 */
import {
  assertShared,
  type Clock,
  Metrics,
  QueueMetrics,
  setWallTimer,
  type Timer,
} from '@kubelab/component-base';
import type { ObjectKey } from '../types.ts';

export interface WorkQueueOptions {
  readonly clock: Clock;
  /** The registry for the `workqueue_*` metrics, and the value of their `name` label. */
  readonly metrics?: Metrics | undefined;
  readonly name?: string;
  /** Delay after the first failure of a key. It doubles with each further one. */
  readonly backoffFirstMs?: number;
  readonly backoffMaxMs?: number;
}

const BACKOFF_FIRST_MS = 5;
const BACKOFF_MAX_MS = 30_000;

export class WorkQueue {
  readonly #clock: Clock;
  readonly #backoffFirstMs: number;
  readonly #backoffMaxMs: number;
  /** Keys that are waiting for `get`, in order. Each is also in `#dirty`, and none is in `#processing`. */
  readonly #queue: ObjectKey[] = [];
  /** Keys that need to be processed. */
  readonly #dirty = new Set<ObjectKey>();
  /** Keys that are currently being processed. */
  readonly #processing = new Set<ObjectKey>();
  readonly #waiting = new Map<ObjectKey, { dueMs: number; timer: Timer }>();
  readonly #resting = new Set<Timer>();
  readonly #failureCounts = new Map<ObjectKey, number>();
  readonly #getters: ((key: ObjectKey | undefined) => void)[] = [];
  #isShutDown = false;
  readonly metrics: QueueMetrics;

  constructor(options: WorkQueueOptions) {
    this.#clock = options.clock;
    this.metrics = new QueueMetrics(options.name ?? '', options.metrics ?? new Metrics(), options.clock);
    this.#backoffFirstMs = options.backoffFirstMs ?? BACKOFF_FIRST_MS;
    this.#backoffMaxMs = options.backoffMaxMs ?? BACKOFF_MAX_MS;
  }

  get depth(): number {
    return this.#queue.length;
  }
  get addCount(): number {
    return this.metrics.addCount;
  }
  get retryCount(): number {
    return this.metrics.retryCount;
  }
  get waitingCount(): number {
    return this.#waiting.size;
  }
  /** Returns the number of consecutive failures for the key. */
  failureCount(key: ObjectKey): number {
    return this.#failureCounts.get(key) ?? 0;
  }

  // #region work-queue
  add(key: ObjectKey): void {
    if (this.#isShutDown) return;
    this.#cancelWaiting(key); // A delayed retry is no longer needed (WQ-3).
    if (this.#dirty.has(key)) return; // The key is already queued (WQ-1).
    this.#dirty.add(key);
    this.metrics.added(key);
    if (!this.#processing.has(key)) this.#offer(key); // If the key is being processed, `done` queues it again (WQ-2).
  }
  // #endregion

  /** Time for which the machine sleeps counts towards the delay, because most delays end at a timestamp. */
  addAfter(key: ObjectKey, delayMs: number): void {
    if (this.#isShutDown) return;
    if (delayMs <= 0) return this.add(key);
    const dueMs = this.#clock.monotonic() + delayMs;
    const waiting = this.#waiting.get(key);
    if (waiting !== undefined && waiting.dueMs <= dueMs) return; // WQ-3
    waiting?.timer.cancel();
    this.#waiting.set(key, { dueMs, timer: setWallTimer(this.#clock, delayMs, () => this.add(key)) });
  }

  /** Requeues a key after a failure, with exponential backoff. */
  addRateLimited(key: ObjectKey): void {
    const failureCount = this.failureCount(key);
    this.#failureCounts.set(key, failureCount + 1);
    this.metrics.retryCount++;
    this.addAfter(key, Math.min(this.#backoffFirstMs * 2 ** failureCount, this.#backoffMaxMs));
  }

  /** Resets a key's backoff after a success. */
  forget(key: ObjectKey): void {
    this.#failureCounts.delete(key);
  }

  /** Resolves with the next key, or with undefined after `shutDown`. The key is in progress until `done` is called. */
  get(): Promise<ObjectKey | undefined> {
    const key = this.#queue.shift();
    if (key !== undefined) {
      this.#begin(key);
      return Promise.resolve(key);
    }
    if (this.#isShutDown) return Promise.resolve(undefined);
    return new Promise((resolve) => this.#getters.push(resolve));
  }

  done(key: ObjectKey): void {
    assertShared(this.#processing.delete(key), 'WQ-2', `${key} was not being processed`);
    this.metrics.done(key);
    if (this.#dirty.has(key) && !this.#isShutDown) this.#offer(key);
  }

  /** Like `done`, but the key stays in progress for another `delayMs`. */
  doneAfter(key: ObjectKey, delayMs: number): void {
    if (this.#isShutDown) return this.done(key);
    this.metrics.done(key);
    const timer = this.#clock.setTimer(delayMs, () => {
      this.#resting.delete(timer);
      this.done(key);
    });
    this.#resting.add(timer);
  }

  /** Accepts no more keys and drops the waiting ones. Passes in progress may still call `done`. */
  shutDown(): void {
    this.#isShutDown = true;
    for (const { timer } of this.#waiting.values()) timer.cancel();
    for (const timer of this.#resting) timer.cancel();
    this.#waiting.clear();
    this.#queue.length = 0;
    this.#dirty.clear();
    for (const getter of this.#getters.splice(0)) getter(undefined);
  }

  #offer(key: ObjectKey): void {
    const getter = this.#getters.shift();
    if (getter === undefined) {
      this.#queue.push(key);
      return;
    }
    this.#begin(key);
    getter(key);
  }

  #begin(key: ObjectKey): void {
    assertShared(!this.#processing.has(key), 'WQ-2', key);
    this.#processing.add(key);
    this.metrics.begun(key);
    this.#dirty.delete(key);
  }

  #cancelWaiting(key: ObjectKey): void {
    this.#waiting.get(key)?.timer.cancel();
    this.#waiting.delete(key);
  }
}
