import { type Clock, logFailure, type Logger, type Timer } from '@kubelab/component-base';
import type { Store } from './store.ts';

/** The etcd key that API servers use to agree on which of them compacts, and up to which revision. Upstream uses the same key. */
const KEY = 'compact_rev_key';

/**
 * Compacts revisions that are older than the compaction interval, so that etcd does not grow forever. In each interval, the first API
 * server to write `compact_rev_key` does the compaction (upstream: `etcd3/compact.go`).
 */
export class Compactor {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #intervalMs: number;
  #timer: Timer | undefined;
  /** The key's version when this server last read it. */
  #seen: { modRevision: number } = { modRevision: 0 };
  /** The revision of the store one interval ago. */
  #past = 0;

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
    if (this.#intervalMs > 0) this.#timer = this.#clock.setTimer(this.#intervalMs, () => void this.#run());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #run(): Promise<void> {
    try {
      await this.#once();
    } catch (error) {
      logFailure(this.#log, 'compaction failed', error);
    }
    this.start();
  }

  async #once(): Promise<void> {
    const turn = await this.#store.txn({
      compare: [{ key: KEY, modRevision: this.#seen.modRevision }],
      success: [{ type: 'put', key: KEY, value: Buffer.from(String(this.#past)) }],
      failure: [KEY],
    });
    const upTo = this.#past;
    this.#past = turn.revision;
    this.#seen = { modRevision: turn.succeeded ? turn.revision : (turn.found[0]?.modRevision ?? 0) };
    if (!turn.succeeded || upTo === 0) return;
    await this.#store.compact(upTo);
    this.#log.debug('compacted', { revision: upTo });
  }
}
