import type { Logger } from '@kubelab/component-base';
import type { Entry, Raft, SnapshotMetadata } from 'raft-consensus';
import type { State } from '../../core/state-machine.ts';
import type { SnapshotSource } from '../../transport/peers.ts';
import { isDiskFull, type Wal } from '../../wal/wal.ts';
import type { Checkpointer } from './checkpointer.ts';

export interface LogKeeperOptions {
  readonly checkpointer: Checkpointer;
  readonly wal: Pick<Wal, 'release'>;
  readonly raft: Pick<Raft, 'id' | 'conf' | 'status' | 'compact'>;
  /** Number of applied entries between two checkpoints. */
  readonly snapshotCount: number;
  /** Number of entries kept in memory after a checkpoint. */
  readonly catchUpEntries: number;
  readonly now: () => { readonly state: State; readonly metadata: SnapshotMetadata };
  /** Returns the size of all keys and values. */
  readonly stateBytes: () => number;
  readonly log: Logger;
  readonly fatal: (msg: string, error: unknown) => void;
}

const MiB = 1024 * 1024;
/**
 * Size limits for the applied entries held in memory. When their size exceeds `max`, the oldest entries are
 * dropped until `kept` bytes remain.
 */
const MEMORY = { max: 12 * MiB, kept: 4 * MiB };
/**
 * Limits for the log entries kept in memory by a member without followers. They are low so that entries are
 * dropped while still in V8's young generation, where garbage collection is very cheap.
 */
const MEMORY_ALONE = { max: MiB / 2, kept: MiB / 4 };
/**
 * The maximum size of the entries retained for lagging followers. A follower that is further behind is sent a
 * snapshot.
 */
const MEMORY_FOR_FOLLOWERS_MAX = 64 * MiB;
const MARK_BYTES = MiB / 8;

/**
 * A position in the log. `bytes` is the total size of the applied entries, up to and including the entry at
 * `index`.
 */
interface Mark {
  readonly index: number;
  readonly bytes: number;
}

/**
 * Decides how much of the log to retain, and when to write a checkpoint. On disk, it retains everything after
 * the newest checkpoint. In memory, it retains only the entries that other members may need soon, because
 * keeping every entry since the checkpoint could add 50% to the memory that the state uses.
 */
export class LogKeeper {
  readonly #options: LogKeeperOptions;
  /** Bytes of log entries applied since the newest checkpoint was started. */
  #bytesSinceCheckpoint = 0;
  /**
   * The total size of all entries applied since startup, and the total size of the entries that were dropped
   * from memory.
   */
  #appliedBytes = 0;
  #goneBytes = 0;
  /**
   * Each mark is a log index with the total size of the entries applied up to it. A new mark is added about
   * every `MARK_BYTES`.
   */
  #marks: Mark[] = [];
  #writing: Promise<void> | undefined;

  constructor(options: LogKeeperOptions) {
    this.#options = options;
  }

  applied(entries: readonly Entry[]): void {
    for (const { index, data } of entries) {
      this.#bytesSinceCheckpoint += data.length;
      this.#appliedBytes += data.length;
      if (this.#appliedBytes - (this.#marks.at(-1)?.bytes ?? this.#goneBytes) >= MARK_BYTES)
        this.#marks.push({ index, bytes: this.#appliedBytes });
    }
    this.#trim();
    if (this.#isCheckpointDue(entries.at(-1)?.index ?? 0)) void this.checkpoint();
  }

  /** Called when a snapshot has replaced the log. */
  restored(): void {
    this.#goneBytes = this.#appliedBytes;
    this.#marks = [];
  }

  /**
   * Writes the state to disk, so that the log before it can be deleted. Only one checkpoint is written at a
   * time, so a second call waits for the first.
   */
  checkpoint(): Promise<void> {
    this.#writing ??= this.#write()
      .catch((error: unknown) => this.#failed(error))
      .finally(() => (this.#writing = undefined));
    return this.#writing;
  }

  /**
   * Returns a checkpoint to send to a member that needs entries that are no longer in memory. The checkpoint
   * is recent enough that there is no gap between it and the in-memory log.
   */
  async snapshot(): Promise<SnapshotSource | undefined> {
    const { checkpointer, raft } = this.#options;
    const isOld = (): boolean => (checkpointer.newest?.index ?? -1) < raft.status().firstIndex - 1;
    // Try twice, because the first call may just wait for a checkpoint that was already in progress and is
    // too old.
    for (let tries = 0; tries < 2 && isOld(); tries++) await this.checkpoint();
    if (isOld()) return undefined;
    const metadata = checkpointer.newest;
    return metadata && { metadata, path: checkpointer.path(metadata) };
  }

  /**
   * Handles a failed checkpoint. A full disk is not fatal: the log keeps growing until there is space for a
   * later checkpoint.
   */
  #failed(error: unknown): void {
    const { log, fatal } = this.#options;
    if (isDiskFull(error)) log.error('no space left for a checkpoint', { err: error });
    else fatal('checkpoint failed', error);
  }

  #isCheckpointDue(applied: number): boolean {
    const { checkpointer, snapshotCount, stateBytes } = this.#options;
    const { newest, bytes } = checkpointer;
    if (this.#writing !== undefined || applied - (newest?.index ?? 0) < snapshotCount) return false;
    // Wait until the new log entries add up to half the size of the last checkpoint. Otherwise, rewriting a
    // large state would dominate disk I/O. If compaction has since made the state smaller, use its current
    // size as the reference instead.
    return this.#bytesSinceCheckpoint >= Math.min(bytes, stateBytes()) / 2;
  }

  async #write(): Promise<void> {
    const { checkpointer, wal, catchUpEntries, snapshotCount, now, log } = this.#options;
    if (checkpointer.newest?.index === now().metadata.index) return;
    this.#bytesSinceCheckpoint = 0;
    await wal.release(await checkpointer.write(now));
    const { newest, bytes } = checkpointer;
    this.#forget((newest?.index ?? 0) - Math.min(catchUpEntries, snapshotCount));
    log.info('checkpoint', { index: newest?.index, bytes });
  }

  #trim(): void {
    const bytes = this.#appliedBytes - this.#goneBytes;
    if (bytes <= MEMORY_ALONE.max) return;
    const { conf } = this.#options.raft;
    const { max, kept } = conf.voters.length + conf.learners.length > 1 ? MEMORY : MEMORY_ALONE;
    if (bytes <= max) return;
    const isHuge = bytes > MEMORY_FOR_FOLLOWERS_MAX;
    const needed = isHuge ? Number.POSITIVE_INFINITY : this.#neededByOthers();
    const isOld = (mark: Mark): boolean => mark.bytes <= this.#appliedBytes - kept && mark.index <= needed;
    this.#forget(this.#marks.findLast(isOld)?.index ?? 0);
  }

  /**
   * Returns the highest index that all recently active followers have, or will have once they receive their
   * snapshot.
   */
  #neededByOthers(): number {
    const { raft, checkpointer } = this.#options;
    const others = Object.entries(raft.status().progress).filter(([id]) => id !== raft.id);
    const indexes = others
      .filter(([, { isRecentlyActive }]) => isRecentlyActive)
      .map(([, { state, match }]) => (state === 'snapshot' ? (checkpointer.newest?.index ?? 0) : match));
    return Math.min(...indexes, Number.POSITIVE_INFINITY);
  }

  #forget(index: number): void {
    const { raft } = this.#options;
    const { firstIndex, applied } = raft.status();
    const upTo = Math.min(index, applied);
    if (upTo < firstIndex) return;
    raft.compact(upTo);
    this.#goneBytes = this.#marks.findLast((mark) => mark.index <= upTo)?.bytes ?? this.#goneBytes;
    this.#marks = this.#marks.filter((mark) => mark.index > upTo);
  }
}
