/**
 * The messages between members. They are plain data (strings, numbers, booleans, bytes, arrays), so that any
 * transport can encode them. A message may be lost, duplicated, delayed or reordered, and safety never
 * depends on a response. `AppendMessage` and `VoteMessage` are the Raft paper's AppendEntries and
 * RequestVote, so read those first.
 *
 * In etcd: `Message` and `MessageType` in raftpb/raft.proto of etcd-io/raft.
 */
import { unreachable } from './assert.ts';
import type { Entry, EntryType, NodeId, ReadContext, Snapshot } from './types.ts';

interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  /**
   * The sender's term, or 0 in a forwarded request. In a `pre-vote`, and in a `pre-vote-response` that grants
   * the vote, this is the term that the candidate proposes.
   */
  readonly term: number;
}

/**
 * Carries the log entries that come after the entry at `prevIndex` with term `prevTerm`. The leader sends it
 * with no entries to find out how much of the follower's log matches its own.
 */
export interface AppendMessage extends Envelope {
  readonly type: 'append';
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

/**
 * The response to an append message.
 *
 * If the append was accepted, `index` is the last entry at which the two logs are known to match.
 *
 * If it was rejected, `index` repeats the append's `prevIndex`. `hintIndex` and `hintTerm` then identify the
 * last entry at which the follower's log could match the leader's.
 */
export interface AppendResponseMessage extends Envelope {
  readonly type: 'append-response';
  readonly index: number;
  readonly reject: boolean;
  readonly hintIndex: number;
  readonly hintTerm: number;
}

/**
 * A heartbeat from the leader. `round` is the number of its read-index round; a response confirms that round
 * and all earlier ones.
 */
export interface HeartbeatMessage extends Envelope {
  readonly type: 'heartbeat';
  readonly commit: number;
  readonly round: number;
}

/**
 * Tells a follower that entries it has acknowledged are committed up to this index. It needs no response: if
 * it is lost, the next append or heartbeat carries the same index.
 */
export interface CommitMessage extends Envelope {
  readonly type: 'commit';
  readonly commit: number;
}

export interface HeartbeatResponseMessage extends Envelope {
  readonly type: 'heartbeat-response';
  readonly round: number;
}

/**
 * Sent when the follower needs entries that have been compacted. The core fills in only the metadata of the
 * leader's applied state.
 *
 * The driver can add the data to this message. Alternatively, it can transfer the state separately, and then
 * pass this message to `step` on the receiver. The driver may change the metadata to match the state that it
 * actually sends. It reports the outcome with `reportSnapshot`.
 */
export interface SnapshotMessage extends Envelope {
  readonly type: 'snapshot';
  readonly snapshot: Snapshot;
}

/**
 * A vote request. If `isTransfer` is set, the leader requested this election, so voters ignore their current
 * leader and its lease.
 */
export interface VoteMessage extends Envelope {
  readonly type: 'vote';
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly isTransfer: boolean;
}

/**
 * The response to a vote request. `commit` is the voter's commit index, and `commitTerm` is that entry's
 * term. They let the candidate learn that a configuration change in its log is committed. Otherwise, it could
 * keep asking the wrong members for votes forever (RAFT-17).
 */
export interface VoteResponseMessage extends Envelope {
  readonly type: 'vote-response';
  readonly granted: boolean;
  readonly commit: number;
  readonly commitTerm: number;
}

/**
 * Asks whether the receiver would vote for the sender in `term`, before any member increases its term (thesis
 * §9.6).
 */
export interface PreVoteMessage extends Envelope {
  readonly type: 'pre-vote';
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export interface PreVoteResponseMessage extends Envelope {
  readonly type: 'pre-vote-response';
  readonly granted: boolean;
  readonly commit: number;
  readonly commitTerm: number;
}

/** Sent by the leader to make the transferee campaign immediately. */
export interface TimeoutNowMessage extends Envelope {
  readonly type: 'timeout-now';
}

/** A follower forwards `transferLeadership(transferee)` to the leader. */
export interface TransferLeaderMessage extends Envelope {
  readonly type: 'transfer-leader';
  readonly transferee: NodeId;
}

/** A follower forwards proposals to the leader. */
export interface ProposeMessage extends Envelope {
  readonly type: 'propose';
  readonly entryType: EntryType;
  readonly data: Uint8Array;
}

/** Sent by a follower to request a read index from the leader. */
export interface ReadIndexMessage extends Envelope {
  readonly type: 'read-index';
  readonly context: ReadContext;
}

export interface ReadIndexResponseMessage extends Envelope {
  readonly type: 'read-index-response';
  readonly context: ReadContext;
  readonly index: number;
}

export type Message =
  | AppendMessage
  | AppendResponseMessage
  | HeartbeatMessage
  | HeartbeatResponseMessage
  | CommitMessage
  | SnapshotMessage
  | VoteMessage
  | VoteResponseMessage
  | PreVoteMessage
  | PreVoteResponseMessage
  | TimeoutNowMessage
  | TransferLeaderMessage
  | ProposeMessage
  | ReadIndexMessage
  | ReadIndexResponseMessage;

export type MessageType = Message['type'];

/**
 * Reports whether a message may only be sent once the state that it describes is on disk (RAFT-8). `Ready`
 * lists such messages separately.
 *
 * Vote requests also wait for the disk, although the Raft paper does not require it. Otherwise, a candidate
 * could crash before its term and log are durable, and campaign again in the same term with a shorter log. It
 * could then win with votes that were granted on the basis of the longer log that it lost.
 */
export function mustWaitForWrite(message: Message): boolean {
  switch (message.type) {
    case 'append-response':
    case 'vote-response':
    case 'vote':
      return true;
    case 'append':
    case 'heartbeat':
    case 'heartbeat-response':
    case 'commit':
    case 'snapshot':
    case 'pre-vote':
    case 'pre-vote-response':
    case 'timeout-now':
    case 'transfer-leader':
    case 'propose':
    case 'read-index':
    case 'read-index-response':
      return false;
    default:
      return unreachable(message);
  }
}
