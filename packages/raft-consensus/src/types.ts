/**
 * The data that Raft works with. Start with `Entry`, one item of the replicated log, and `HardState`, which a
 * member must remember across a crash. A `Snapshot` replaces the beginning of the log.
 *
 * A term is a numbered period with at most one leader, and an index is a position in the log. Both are safe
 * integers, and 0 means "none". Node ids are strings that the application chooses.
 *
 * In etcd: `Entry`, `HardState`, `ConfState` and `Snapshot` in raftpb/raft.proto of etcd-io/raft.
 */

export type NodeId = string;

/** Matches a read result to its request. Must be unique among the requesting member's pending reads. */
export type ReadContext = string;

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export type EntryType = 'normal' | 'conf-change';

/**
 * One entry of the replicated log. A new leader's first entry is `normal` with empty data, and must be
 * applied as a no-op.
 */
export interface Entry {
  readonly term: number;
  readonly index: number;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** The state that a node needs after a crash. The `commit` on disk is only a hint, and may be outdated. */
export interface HardState {
  readonly term: number;
  readonly vote: NodeId | undefined;
  readonly commit: number;
}

export const emptyHardState: HardState = { term: 0, vote: undefined, commit: 0 };

/**
 * The state that may be lost in a crash. It is reported when it changes, for logs, metrics and waiting
 * clients.
 */
export interface SoftState {
  readonly role: Role;
  readonly leader: NodeId | undefined;
}

/**
 * The members of the cluster. `votersOutgoing` is empty except in a joint configuration (Raft §6), where
 * every decision needs a majority of both `voters` and `votersOutgoing`. `learnersNext` lists the outgoing
 * voters that become learners when the joint configuration ends. If `autoLeave` is set, the leader ends the
 * joint configuration automatically.
 */
export interface ConfState {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  readonly learnersNext: readonly NodeId[];
  readonly autoLeave: boolean;
}

export function confOf(voters: readonly NodeId[], learners: readonly NodeId[] = []): ConfState {
  return { voters, learners, votersOutgoing: [], learnersNext: [], autoLeave: false };
}

export interface SnapshotMetadata {
  /** The last entry the snapshot contains, and that entry's term. */
  readonly index: number;
  readonly term: number;
  /** The configuration in force after `index`. */
  readonly conf: ConfState;
}

/**
 * A snapshot of the state machine. `data` is defined by the application, and is absent if the state is
 * transferred outside of Raft's messages.
 */
export interface Snapshot {
  readonly metadata: SnapshotMetadata;
  readonly data?: Uint8Array | undefined;
}

/** The read that was requested with `context` may be served from local state once `applied >= index`. */
export interface ReadState {
  readonly index: number;
  readonly context: ReadContext;
}

/**
 * - `accepted`: in the leader's log (not yet committed; it may still be lost with the leader)
 * - `forwarded`: sent to the leader, with an unknown outcome
 * - `no-leader`: no leader is known to forward it to
 * - `not-leader`: this node is not the leader and forwarding is off
 * - `transferring`: the leader is transferring leadership and accepts no proposals
 * - `too-large`: beyond `entryBytesMax`
 * - `too-many-uncommitted`: beyond `uncommittedBytesMax`; try again when something has been committed
 * - `conf-change-pending`: an earlier configuration change (or an entry that a new leader inherited) is not
 *   applied yet
 * - `conf-change-refused`: the change is invalid for the configuration, see `nextConf`
 */
export type ProposalOutcome =
  | 'accepted'
  | 'forwarded'
  | 'no-leader'
  | 'not-leader'
  | 'transferring'
  | 'too-large'
  | 'too-many-uncommitted'
  | 'conf-change-pending'
  | 'conf-change-refused';

/**
 * An `accepted` read gets a `ReadState`, unless the leader or a message is lost. In that case, the caller
 * must retry.
 */
export type ReadOutcome = 'accepted' | 'no-leader' | 'too-many-pending';

/**
 * - `probe`: find the follower's last matching entry
 * - `replicate`: stream entries
 * - `snapshot`: wait until a snapshot has arrived
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/** A member's replication progress, as the leader sees it. The leader also tracks its own progress. */
export interface ProgressStatus {
  readonly match: number;
  readonly next: number;
  readonly state: ProgressState;
  readonly isLearner: boolean;
  readonly isRecentlyActive: boolean;
  readonly isPaused: boolean;
  readonly pendingSnapshot: number;
  readonly inflightMessages: number;
}

export interface Status {
  readonly id: NodeId;
  readonly role: Role;
  readonly isLearner: boolean;
  readonly term: number;
  readonly vote: NodeId | undefined;
  readonly leader: NodeId | undefined;
  readonly commit: number;
  readonly applied: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly conf: ConfState;
  readonly leadTransferee: NodeId | undefined;
  readonly uncommittedBytes: number;
  /** The progress of each member. Empty unless this node is the leader. */
  readonly progress: Readonly<Record<NodeId, ProgressStatus>>;
}

/**
 * The state that was on disk when the node started. A new member starts with `emptyHardState`, no entries,
 * and the agreed `conf`.
 */
export interface InitialState {
  readonly hardState: HardState;
  /** The cluster configuration as of the log index `applied`. */
  readonly conf: ConfState;
  /**
   * The index of the last entry that the application has already applied. Defaults to the snapshot's index.
   */
  readonly applied?: number;
  readonly log: {
    /** The index and term of the last compacted entry. Both are 0 if the log has never been compacted. */
    readonly snapshotIndex: number;
    readonly snapshotTerm: number;
    /** The log entries, with consecutive indexes starting at `snapshotIndex + 1`. */
    readonly entries: readonly Entry[];
  };
}

export const emptyLog: InitialState['log'] = { snapshotIndex: 0, snapshotTerm: 0, entries: [] };

/** The core's only source of randomness, used for election timeouts. */
export interface Random {
  /** Uniform integer in [0, below). */
  int(below: number): number;
}
