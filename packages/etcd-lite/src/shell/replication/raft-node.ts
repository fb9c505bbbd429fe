/**
 * Connects Raft, which does no I/O, to the clock, the disk, the network and the state machine. It takes each
 * batch of work (a `Ready`) from Raft, sends its messages, writes its entries to the log, and applies the
 * committed ones.
 *
 * That loop is divided in two, because disks can be slow: `#take` goes on sending messages while `#drive`
 * waits for a write. `wake` decides when the loop runs. Entries that are committed and already on disk are
 * applied before the next write, or during one.
 *
 * In etcd: `raftNode.start` in server/etcdserver/raft.go.
 *
 * Invariants
 *   NODE-1  one write at a time; entries that arrive in the meantime are batched into the next
 *   NODE-2  Readies are persisted, applied and advanced in the order in which they came
 *   NODE-3  an entry is applied only after it is in this member's own log on disk
 */
import { assert, type Clock, type Timer, Traffic } from '@kubelab/component-base';
import type { Init } from '@kubelab/rpc';
import type {
  Entry,
  Message,
  MessageType,
  Raft,
  ReadState,
  Ready,
  SnapshotMetadata,
  SoftState,
} from 'raft-consensus';
import { entryToWire, hardStateToWire } from '../../transport/message-codec.ts';
import type { WalRecord } from '../../wire.ts';

/** The dependencies of `RaftNode`, and the callbacks through which it calls the rest of the member. */
export interface RaftNodeOptions {
  readonly raft: Pick<Raft, 'leader' | 'tick' | 'step' | 'hasReady' | 'ready' | 'persisted' | 'advance'>;
  readonly clock: Clock;
  /** One unit of Raft's logical time. */
  readonly tickMs: number;
  /**
   * Writes a record to the log. It is durable when the promise resolves. With `mayBlock`, the write may
   * complete synchronously, in which case this returns undefined.
   */
  readonly append: (record: Init<WalRecord>, mayBlock: boolean) => Promise<void> | undefined;
  readonly send: (messages: readonly Message[]) => void;
  readonly apply: (entries: readonly Entry[]) => void;
  /** Replaces the state with a snapshot that is already on disk. */
  readonly restore: (metadata: SnapshotMetadata) => Promise<void>;
  readonly reads: (reads: readonly ReadState[]) => void;
  readonly leadership: (state: SoftState) => void;
  /**
   * Called when there is a new leader. Requests that are proposed from within this callback are sent without
   * delay. A leader includes them in its first append messages, and a follower forwards them to the leader in
   * the current round.
   */
  readonly leaderKnown: () => void;
  /**
   * Called just before each Raft round, so that requests that arrived in this event loop iteration can still
   * join the round.
   */
  readonly beforeRound: () => void;
  /** Called when the disk has failed or an invariant was violated. The process must exit. */
  readonly fatal: (error: unknown) => void;
}

const ELECTION_TYPES: ReadonlySet<MessageType> = new Set([
  'timeout-now',
  'pre-vote',
  'pre-vote-response',
  'vote',
  'vote-response',
]);

/** A Ready that was taken from the Raft core, but for which `advance` has not been called yet. */
interface Taken {
  readonly ready: Ready;
  isPersisted: boolean;
  isApplied: boolean;
}

export class RaftNode {
  readonly #options: RaftNodeOptions;
  /** The Raft `Ready` batches for which `advance` has not been called yet, in order. */
  readonly #taken: Taken[] = [];
  readonly #traffic = new Traffic();
  #isAwake = false;
  #isStopped = false;
  #isDriving = false;
  #driving: Promise<void> | undefined;
  /**
   * Hard state in which only the commit index has changed. It is written together with the next WAL record.
   */
  #commitOnly: Ready['hardState'];
  #tickTimer: Timer | undefined;
  #isLeader = false;
  #leader: string | undefined;
  /**
   * Counts the ticks that ran more than one interval late while this member was the leader. Late ticks
   * suggest that the process is starved.
   */
  lateHeartbeats = 0;

  constructor(options: RaftNodeOptions) {
    this.#options = options;
    this.#tick();
  }

  /** Handles messages from other members. */
  step(messages: readonly Message[]): void {
    try {
      for (const message of messages) this.#options.raft.step(message);
    } catch (error) {
      return this.#fail(error);
    }
    if (messages.some(({ type }) => ELECTION_TYPES.has(type))) this.runSoon();
    else this.wake();
  }

  /**
   * Processes Raft's new input in a microtask. Unlike `wake`, it never waits for the end of the event loop
   * iteration. It is used during leader changes, because clients cannot be served until the change is
   * complete.
   */
  runSoon(): void {
    queueMicrotask(() => this.#round());
  }

  /**
   * Schedules a round of processing, because Raft has new input. With concurrent requests, the round runs at
   * the end of this event loop iteration, so that they share one disk write. For a single request, it runs in
   * a microtask, so that the response is sent immediately.
   */
  wake(): void {
    if (this.#isAwake || this.#isStopped) return;
    this.#isAwake = true;
    if (this.#traffic.isFirstOfFew()) queueMicrotask(this.#awake);
    else setImmediate(this.#awake);
  }

  readonly #awake = (): void => {
    this.#isAwake = false;
    this.#round();
  };

  /** Stops the node, and waits for any write in progress to finish. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#tickTimer?.cancel();
    await this.#driving;
  }

  #tick(): void {
    const { raft, clock, tickMs } = this.#options;
    const dueMs = clock.monotonic() + tickMs;
    this.#tickTimer = clock.setTimer(tickMs, () => {
      if (this.#isLeader && clock.monotonic() - dueMs > tickMs) this.lateHeartbeats++;
      this.#tick();
      raft.tick();
      if (raft.hasReady()) this.wake();
    });
  }

  #round(): void {
    if (this.#isStopped) return;
    try {
      this.#take();
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (!this.#isDriving) this.#driving = this.#drive();
  }

  /**
   * The first half of the Raft loop. Takes each pending `Ready` from Raft, and immediately does the work that
   * does not have to wait for a disk write.
   */
  #take(): void {
    const { raft, send, leadership, leaderKnown, beforeRound } = this.#options;
    const { leader } = raft;
    if (leader !== this.#leader && leader !== undefined) leaderKnown();
    this.#leader = leader;
    beforeRound();
    for (let ready = raft.ready(); ready !== undefined; ready = raft.ready()) {
      // A leader sends its append messages now, before it has written the entries to its own disk.
      if (ready.messages.length > 0) {
        send(ready.messages);
      }
      if (ready.softState !== undefined) {
        this.#isLeader = ready.softState.role === 'leader';
        leadership(ready.softState);
      }
      this.#taken.push({ ready, isPersisted: false, isApplied: false });
      // A leader applies committed entries before it writes new ones to disk, because its clients are
      // waiting. A follower writes to disk first, because the leader is waiting for that write.
      if (this.#isLeader || this.#isDriving) this.#applyDurable();
      // Each read then waits until its own index has been applied.
      if (ready.reads.length > 0) this.#options.reads(ready.reads);
    }
  }

  /**
   * The second half of the Raft loop. For each Ready, it writes to disk, sends the messages that were waiting
   * for that write, restores any snapshot, applies entries and calls `advance`. The returned promise never
   * rejects.
   *
   * A step that completes synchronously is not awaited. With a fast disk and a single client, a write is
   * therefore persisted, committed, applied and answered in one event loop iteration.
   *
   * `#isDriving` is cleared as soon as no Ready is left, so that the next Ready starts this loop again.
   */
  async #drive(): Promise<void> {
    const { raft, send, restore } = this.#options;
    this.#isDriving = true;
    try {
      while (this.#taken.length > 0 && !this.#isStopped) {
        const batch = this.#nextBatch();
        const written = this.#write(batch);
        if (written !== undefined) await written;
        if (this.#isStopped) return;
        for (const taken of batch) {
          const { ready } = taken;
          taken.isPersisted = true;
          raft.persisted(ready);
          // votes and acknowledgements
          if (ready.messagesAfterWrite.length > 0) send(ready.messagesAfterWrite);
          if (ready.snapshot !== undefined) {
            await restore(ready.snapshot.metadata);
            this.#apply(taken);
          } else this.#applyDurable();
          assert(taken.isApplied, 'NODE-2');
          this.#taken.shift();
          raft.advance(ready);
        }
        this.#take();
      }
    } catch (error) {
      // Ignore errors after a stop, because a write that is waiting for disk space is expected to fail when
      // the member stops.
      if (!this.#isStopped) this.#fail(error);
    } finally {
      this.#isDriving = false;
    }
  }

  /**
   * Returns the next Readies that can be written together. A Ready with a snapshot is written alone, because
   * the state must be restored before the next write.
   */
  #nextBatch(): readonly Taken[] {
    const snapshotAt = this.#taken.findIndex(({ ready }) => ready.snapshot !== undefined);
    return this.#taken.slice(0, snapshotAt < 0 ? undefined : Math.max(1, snapshotAt));
  }

  /**
   * Writes the batch as one record. Returns undefined if the write completed synchronously, or if nothing has
   * to be persisted.
   */
  #write(batch: readonly Taken[]): Promise<void> | undefined {
    const record = this.#recordOf(batch.map(({ ready }) => ready));
    let written: Promise<void> | undefined;
    if (record !== undefined) {
      // A single entry or a vote may be written synchronously, because a client or a candidate is waiting for
      // this one write.
      const isLone = record.snapshot === null && (record.entries?.length ?? 0) <= 1;
      written = this.#options.append(record, isLone);
      if (written !== undefined) this.#applyDurable();
    }
    return written;
  }

  /**
   * Merges the batch into one WAL record. Returns undefined if nothing needs to be synced now, since a new
   * commit index alone can be written later.
   */
  #recordOf(batch: readonly Ready[]): Init<WalRecord> | undefined {
    const hardState = batch.findLast((ready) => ready.hardState !== undefined)?.hardState ?? this.#commitOnly;
    if (!batch.some(({ mustSync }) => mustSync)) {
      this.#commitOnly = hardState;
      return undefined;
    }
    this.#commitOnly = undefined;
    return {
      entries: batch.flatMap(({ entries }) => entries.map(entryToWire)),
      snapshot: batch[0]?.snapshot?.metadata ?? null,
      hardState: hardState === undefined ? null : hardStateToWire(hardState),
    };
  }

  /**
   * Applies the committed entries that are already on disk. It stops when it reaches a snapshot that has to
   * be restored (NODE-3).
   */
  #applyDurable(): void {
    let unwritten = Number.POSITIVE_INFINITY;
    for (const taken of this.#taken) {
      const { ready, isPersisted, isApplied } = taken;
      if (!isPersisted) unwritten = Math.min(unwritten, ready.entries[0]?.index ?? unwritten);
      if (isApplied) continue;
      const last = ready.committed.at(-1)?.index ?? 0;
      if (ready.snapshot !== undefined || last >= unwritten) return;
      // A configuration change may only be passed to the Raft core once all earlier entries have been
      // applied.
      const isFirst = taken === this.#taken[0];
      if (!isFirst && ready.committed.some(({ type }) => type === 'conf-change')) return;
      this.#apply(taken);
    }
  }

  #apply(taken: Taken): void {
    taken.isApplied = true;
    if (taken.ready.committed.length > 0) this.#options.apply(taken.ready.committed);
  }

  #fail(error: unknown): void {
    this.#isStopped = true;
    this.#tickTimer?.cancel();
    this.#options.fatal(error);
  }
}
