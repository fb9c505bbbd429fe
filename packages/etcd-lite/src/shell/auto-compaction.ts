import type { Clock, Logger, Timer } from '@kubelab/component-base';
import { EtcdError } from '../core/errors.ts';
import { autoCompactionOf, type EtcdFlags, type AutoCompaction as Setting } from '../flags/check.ts';
import type { Member } from './member.ts';

export interface AutoCompactionOptions {
  readonly setting: Setting;
  readonly clock: Clock;
  readonly log: Logger;
  readonly isLeader: () => boolean;
  /** Returns the store's revision. */
  readonly revision: () => number;
  /** Compacts the store up to `revision`. Rejects with etcd's error on failure. */
  readonly compact: (revision: number) => Promise<unknown>;
}

/** Starts auto-compaction if the flags enable it. Returns a function that stops it. */
export function startAutoCompaction(member: Member, flags: EtcdFlags): () => void {
  const setting = autoCompactionOf(flags);
  if (setting === undefined) return () => undefined;
  const { clock, log } = member.options;
  const compaction = new AutoCompaction({
    setting,
    clock,
    log,
    isLeader: () => member.leadership.isLeader,
    revision: () => member.machine.store.revision,
    compact: (revision) => member.propose({ compaction: { revision, physical: false } }),
  });
  return () => compaction.stop();
}

const HOUR_MS = 3_600_000;
/**
 * How many times per period the current revision is recorded. A failed compaction is retried at the same
 * rate. The period is the retention time, capped at one hour.
 */
const NOTES_PER_PERIOD = 10;
/** Interval between compactions in mode `revision`, as in etcd. */
const REVISION_INTERVAL_MS = 5 * 60_000;

/**
 * Compacts the store automatically, like etcd's `v3compactor`. In `periodic` mode, it removes history that is
 * older than the retention period. It runs once per retention period, but at least once an hour. In
 * `revision` mode, it runs every five minutes.
 *
 * Only the leader compacts, but all members record revisions so that a new leader can take over immediately.
 */
export class AutoCompaction {
  readonly #options: AutoCompactionOptions;
  /** Samples of the store's revision, taken over the most recent retention period, oldest first. */
  #noted: number[] = [];
  #lastMs: number;
  /** Time until the next compaction. Before the first one it is the whole retention time. */
  #waitMs: number;
  #previous = 0;
  /** Undefined after `stop`. */
  #timer: Timer | undefined;

  constructor(options: AutoCompactionOptions) {
    this.#options = options;
    this.#lastMs = options.clock.monotonic();
    this.#waitMs = options.setting.mode === 'periodic' ? options.setting.retentionMs : 0;
    this.#next();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #next(): void {
    const { setting, clock, revision } = this.#options;
    let intervalMs = REVISION_INTERVAL_MS;
    if (setting.mode === 'periodic') {
      intervalMs = Math.min(setting.retentionMs, HOUR_MS) / NOTES_PER_PERIOD;
      this.#noted.push(revision());
      const kept = Math.floor(setting.retentionMs / intervalMs) + 1;
      this.#noted = this.#noted.slice(-kept);
    }
    this.#timer = clock.setTimer(intervalMs, () => void this.#run());
  }

  async #run(): Promise<void> {
    const { clock, log, compact } = this.#options;
    const revision = this.#due();
    if (revision !== undefined) {
      const startMs = clock.monotonic();
      const { mode } = this.#options.setting;
      try {
        await compact(revision).catch(unlessCompacted);
        log.info('auto compaction completed', { mode, revision, tookMs: clock.monotonic() - startMs });
        this.#lastMs = clock.monotonic();
        this.#previous = revision;
      } catch (err) {
        log.warn('auto compaction failed', { mode, revision, err });
      }
    }
    if (this.#timer !== undefined) this.#next();
  }

  /** Returns the revision to compact now, or undefined if no compaction is due. */
  #due(): number | undefined {
    const { setting, clock, isLeader, revision } = this.#options;
    if (!isLeader()) return undefined;
    if (setting.mode === 'revision') {
      const target = revision() - setting.retention;
      return target > 0 && target !== this.#previous ? target : undefined;
    }
    if (clock.monotonic() - this.#lastMs < this.#waitMs) return undefined;
    this.#waitMs = Math.min(setting.retentionMs, HOUR_MS);
    return this.#noted[0];
  }
}

/** Rethrows the error, unless it reports that the revision is already compacted. */
function unlessCompacted(error: unknown): void {
  if (!(error instanceof EtcdError) || error.reason !== 'compacted') throw error;
}
