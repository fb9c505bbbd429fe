/**
 * The contract between Raft and the program that uses it (the driver). Raft does no I/O. It collects what has
 * to be sent, stored and applied in a `Ready`, and the driver does that work. Raft is only safe if the driver
 * keeps the order that is given below.
 *
 * In etcd: `Ready` in node.go of etcd-io/raft.
 */
import type { Message } from './messages.ts';
import type { Entry, HardState, ReadState, Snapshot, SoftState } from './types.ts';

/**
 * The work that has accumulated since the last `ready()`. The driver must handle it in this order:
 *
 * 1. Send `messages`. Sending them later is slower, but still correct.
 * 2. Persist `snapshot` if there is one, then `entries` (truncating the stored log at the first of them),
 *    then `hardState`. Sync to disk if `mustSync` is true.
 * 3. Call `raft.persisted(ready)` (optional, because `advance` does it too), then send `messagesAfterWrite`.
 * 4. Restore `snapshot` if there is one, apply `committed` in order, and serve `reads`.
 * 5. Call `raft.advance(ready)`.
 *
 * `ready()` may be called again before an earlier Ready is advanced, so that appends are sent to followers
 * while a write is in flight. Writes, applies, `persisted` and `advance` must keep the order of the Readies,
 * and `messagesAfterWrite` must also wait for all earlier writes. A committed entry may be applied before its
 * own Ready is written if it is already in the stored log. A configuration change may only be applied once
 * all earlier Readies are advanced.
 */
export interface Ready {
  /**
   * True if this Ready's write must be durable before `messagesAfterWrite` are sent. False if only
   * `hardState.commit` changed.
   */
  readonly mustSync: boolean;
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  readonly snapshot: Snapshot | undefined;
  /**
   * Consecutive entries for the write-ahead log. They replace all stored entries at or after the index of
   * `entries[0]`.
   */
  readonly entries: readonly Entry[];
  /**
   * Appends, heartbeats and forwarded requests. They may be sent immediately, because none of them depends on
   * state that is not on disk yet.
   */
  readonly messages: readonly Message[];
  /**
   * Votes, vote requests and append acknowledgements. Send them only after this Ready and all earlier ones
   * have been written to disk.
   */
  readonly messagesAfterWrite: readonly Message[];
  /** Entries to apply to the state machine, in order. Each is returned exactly once per `Raft` object. */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
}
