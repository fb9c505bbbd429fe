import { type Clock, logFailure, type Logger, type Timer } from '@kubelab/component-base';
import { type Store, StoreError } from './store.ts';

/** Holds the compacted revision. Upstream's API servers skip their turn when this key has changed. */
const KEY = 'compact_rev_key';
/**
 * Holds the time of the last turn, so its `modRevision` is etcd's revision at that time. Upstream keeps this
 * in memory, and so never compacts a cluster that is always stopped within two intervals.
 */
const TIME_KEY = 'compact_time_key';
/** The longest delay before the first check, and before a retry. */
const SOON_MS = 60_000;

/**
 * Compacts revisions that are older than the compaction interval, so that etcd does not grow forever. In each
 * interval, the first API server to write the two keys does the compaction (upstream: `etcd3/compact.go`).
 */
export class Compactor {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #intervalMs: number;
  #timer: Timer | undefined;

  constructor(
    deps: { readonly store: Store; readonly clock: Clock; readonly log: Logger },
    intervalMs: number,
  ) {
    this.#store = deps.store;
    this.#clock = deps.clock;
    this.#log = deps.log;
    this.#intervalMs = intervalMs;
  }

  start(): void {
    if (this.#intervalMs > 0) this.#runAfter(SOON_MS);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #runAfter(delayMs: number): void {
    this.#timer = this.#clock.setTimer(Math.min(delayMs, this.#intervalMs), () => void this.#run());
  }

  async #run(): Promise<void> {
    let delayMs = SOON_MS;
    try {
      delayMs = await this.#once();
    } catch (error) {
      logFailure(this.#log, 'compaction failed', error);
    }
    if (this.#timer !== undefined) this.#runAfter(delayMs);
  }

  /** Takes a turn if one is due, and returns the time until the next one. */
  async #once(): Promise<number> {
    const [last] = (await this.#store.range({ key: TIME_KEY })).kvs;
    const nowMs = this.#clock.now();
    const ageMs = last === undefined ? Infinity : nowMs - Number(Buffer.from(last.value).toString());
    // A turn that lies far in the future means that the clock was set back. It must not block compaction.
    if (Math.abs(ageMs) < this.#intervalMs) return this.#intervalMs - ageMs;

    const revision = last?.modRevision ?? 0;
    const turn = await this.#store.txn({
      compare: [{ key: TIME_KEY, modRevision: revision }],
      success: [
        { type: 'put', key: KEY, value: Buffer.from(String(revision)) },
        { type: 'put', key: TIME_KEY, value: Buffer.from(String(nowMs)) },
      ],
      failure: [],
    });

    if (turn.succeeded && revision > 0) await this.#compact(revision);
    return this.#intervalMs;
  }

  async #compact(revision: number): Promise<void> {
    try {
      await this.#store.compact(revision);
      this.#log.debug('compacted', { revision });
    } catch (error) {
      // A restore, `etcdctl compact` or an upstream API server may have compacted further.
      if (!(error instanceof StoreError && error.kind === 'compacted')) throw error;
    }
  }
}
