import type { Message } from './messages.ts';
import type { Entry, HardState, ReadState, Snapshot, SoftState } from './types.ts';

/**
 * The effects wanted since the last `ready()`. What a driver does with it, in this order:
 *
 *   1. send `messages` (at once; a driver that sends them later is slower, not wrong);
 *   2. persist `snapshot` if any, then `entries` (cutting the stored log off at the first of them), then `hardState`; with a sync to disk
 *      when `mustSync`;
 *   3. `raft.persisted(ready)` (optional: `advance` does it too), then send `messagesAfterWrite`;
 *   4. restore `snapshot` if any, apply `committed` in order, serve `reads`;
 *   5. `raft.advance(ready)`.
 *
 * Several may be under way: `ready()` may be called again before the earlier one was advanced (so that appends leave for the followers
 * while a write is in flight), but writes, applies, `persisted` and `advance` keep the order of the Readies, and `messagesAfterWrite` waits
 * for the writes of all earlier ones too. What is `committed` may be applied before the write of its own Ready, if it is in the stored log
 * already; a configuration change only when all Readies before are advanced.
 */
export interface Ready {
  /** The write of step 2 must be durable before step 3. False when only `hardState.commit` moved. */
  readonly mustSync: boolean;
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  readonly snapshot: Snapshot | undefined;
  /** To the write-ahead log; consecutive; replaces whatever is stored at the first one's index and beyond. */
  readonly entries: readonly Entry[];
  /** Leaders' appends, heartbeats, forwarded requests: nothing in them promises what is not yet on disk. */
  readonly messages: readonly Message[];
  /**
   * Votes, vote requests and append acknowledgements: promises that the write of this Ready (and earlier
   * ones) keeps.
   */
  readonly messagesAfterWrite: readonly Message[];
  /** To the state machine, in order, each exactly once for each `Raft` object. */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
}
