/**
 * One member of a Raft cluster, as a state machine without I/O or a clock. Its inputs are `tick` (time has
 * passed), `step` (a message has arrived) and requests such as `propose`. Their effects are returned by the
 * next `ready()`.
 *
 * Start reading at `step`. It compares the message's term with the member's own (Raft §5.1), and then passes
 * the message to the code for the member's role.
 *
 * In etcd: `RawNode` in rawnode.go, and `Step` in raft.go of etcd-io/raft.
 */
import { assert } from './assert.ts';
import { stepCandidate } from './candidate.ts';
import { type ConfChange, decodeConfChange, encodeConfChange, isLearner, nextConf } from './conf-change.ts';
import { type RaftConfig, type RaftOptions, raftConfig } from './config.ts';
import { Core } from './core.ts';
import {
  handlePreVote,
  handleVote,
  refusePreVote,
  refusesWithinLease,
  tickElection,
  tryCampaign,
} from './election.ts';
import { acknowledge, stepFollower } from './follower.ts';
import { proposeAsLeader, stepLeader, tickLeader } from './leader.ts';
import { confChanged } from './leader-conf.ts';
import { readAsLeader } from './leader-reads.ts';
import { startTransfer } from './leader-transfer.ts';
import type { Message } from './messages.ts';
import { Readies } from './readies.ts';
import type {
  ConfState,
  Entry,
  EntryType,
  InitialState,
  NodeId,
  ProgressStatus,
  ProposalOutcome,
  Random,
  ReadContext,
  ReadOutcome,
  Status,
} from './types.ts';
import type { Ready } from './ready.ts';

export class Raft {
  readonly #core: Core;
  readonly #readies: Readies;

  /**
   * Throws `RangeError` for invalid options, and `RaftInvariantError` if the stored state violates an
   * invariant.
   */
  constructor(options: RaftOptions, initial: InitialState, random: Random) {
    this.#core = new Core(raftConfig(options), initial, random);
    this.#readies = new Readies(this.#core, initial.hardState);
  }

  get id(): NodeId {
    return this.#core.id;
  }

  get config(): RaftConfig {
    return this.#core.config;
  }

  // These getters are called for every request. `status()` returns the same values, but also builds the
  // progress of all members on each call.
  get term(): number {
    return this.#core.term;
  }

  /** Returns the leader's ID, or undefined if no leader is known. */
  get leader(): NodeId | undefined {
    return this.#core.leader;
  }

  get conf(): ConfState {
    return this.#core.conf;
  }

  /** Advances logical time by one unit. */
  tick(): void {
    if (this.#core.role === 'leader') tickLeader(this.#core);
    else tickElection(this.#core);
  }

  /**
   * Handles a message from another member. Messages may be reordered or duplicated, and those for other nodes
   * are ignored.
   */
  step(message: Message): void {
    const core = this.#core;
    if (message.to !== core.id) return;
    // Skip the term check for forwarded requests. They carry no term, because they stay valid in later terms.
    if (message.term !== 0) {
      if (message.term > core.term && !acceptsLaterTerm(core, message)) return;
      if (message.term < core.term) return answerStale(core, message);
    }
    if (message.type === 'vote') return handleVote(core, message);
    if (message.type === 'pre-vote') return handlePreVote(core, message);
    if (core.role === 'leader') return stepLeader(core, message);
    if (core.role === 'follower') return stepFollower(core, message);
    return stepCandidate(core, message);
  }

  propose(data: Uint8Array): ProposalOutcome {
    return propose(this.#core, 'normal', data);
  }

  /**
   * Proposes a configuration change. Only one may be pending, so further changes are rejected until it is
   * applied.
   */
  proposeConfChange(change: ConfChange): ProposalOutcome {
    return propose(this.#core, 'conf-change', encodeConfChange(change));
  }

  /**
   * Call this for each committed `conf-change` entry, before advancing its Ready. Returns the new
   * configuration. An application can reject a committed change by skipping the call, provided that all
   * members do the same.
   */
  applyConfChange(entry: Entry): ConfState {
    const core = this.#core;
    // A snapshot may have arrived while this entry was being applied. In that case, keep the snapshot's
    // configuration, which is newer.
    if (entry.index <= core.log.snapshotIndex) return core.conf;
    core.conf = nextConf(core.conf, decodeConfChange(entry.data));
    if (core.role === 'leader') confChanged(core);
    return core.conf;
  }

  /** Requests the index at which this node may read. The result is a `ReadState` with the same context. */
  readIndex(context: ReadContext): ReadOutcome {
    const core = this.#core;
    if (core.role === 'leader') return readAsLeader(core, context);
    if (core.leader === undefined) return 'no-leader';
    core.send({ type: 'read-index', from: core.id, to: core.leader, term: 0, context });
    return 'accepted';
  }

  /** Campaigns now, without waiting for the election timeout. */
  campaign(): void {
    tryCampaign(this.#core, this.#core.config.preVote ? 'pre-vote' : 'election');
  }

  /**
   * Asks the leader to transfer leadership to `to`. Works on any member. The transfer is aborted after an
   * election timeout.
   */
  transferLeadership(to: NodeId): void {
    const core = this.#core;
    if (core.role === 'leader') return startTransfer(core, to);
    if (core.leader === undefined) return;
    core.send({ type: 'transfer-leader', from: core.id, to: core.leader, term: 0, transferee: to });
  }

  /**
   * Tells a follower that its leader is gone, for example because its connection was reset. The follower can
   * then grant votes and pre-votes immediately. Its term and vote do not change. Has no effect with lease
   * reads.
   */
  forgetLeader(): void {
    const core = this.#core;
    if (core.role === 'follower' && core.config.readOnly !== 'lease') core.leader = undefined;
  }

  /**
   * Reports that recent messages to `id` were probably lost. The leader then probes that member's log before
   * it resumes streaming entries to it.
   */
  reportUnreachable(id: NodeId): void {
    const progress = this.#core.leading?.progress.get(id);
    if (progress?.state === 'replicate' && id !== this.id) progress.becomeProbe();
  }

  /** The driver calls this to report whether the snapshot for `id` was delivered. */
  reportSnapshot(id: NodeId, ok: boolean): void {
    const progress = this.#core.leading?.progress.get(id);
    if (progress?.state !== 'snapshot') return;
    if (!ok) progress.pendingSnapshot = 0;
    progress.becomeProbe();
    // Pause replication to this member. If the snapshot was delivered, replication resumes when the member
    // acknowledges it. If delivery failed, the snapshot is not sent again until a message arrives from the
    // member.
    progress.pause();
  }

  /**
   * Drops log entries up to and including `index` (≤ applied): the application's own snapshot covers them.
   */
  compact(index: number): void {
    this.#core.log.compact(index);
  }

  /** Reports whether `ready()` would return a Ready. */
  hasReady(): boolean {
    return this.#readies.hasReady();
  }

  /** Returns the work that the driver must do since the last call, or undefined if there is none. */
  ready(): Ready | undefined {
    return this.#readies.take();
  }

  /**
   * Reports that the data in this `Ready` has been durably written. Calling this method is optional, because
   * `advance` implies it.
   */
  persisted(ready: Ready): void {
    this.#readies.persisted(ready);
  }

  /** Reports that this Ready has been persisted, sent and applied. */
  advance(ready: Ready): void {
    this.#readies.advance(ready);
  }

  /** Returns the term of an entry, or undefined if the entry is compacted or does not exist yet. */
  termAt(index: number): number | undefined {
    return this.#core.log.termAt(index);
  }

  /** Returns up to `count` of the newest entries that are in memory, oldest first. */
  lastEntries(count: number): Entry[] {
    const { log } = this.#core;
    return log.lastIndex < log.firstIndex
      ? []
      : log.slice(Math.max(log.firstIndex, log.lastIndex - count + 1), log.lastIndex);
  }

  status(): Status {
    const { id, role, term, vote, leader, conf, log, leading } = this.#core;
    const progress: Record<NodeId, ProgressStatus> = {};
    for (const [member, each] of leading?.progress ?? []) progress[member] = each.status();
    return {
      id,
      role,
      isLearner: isLearner(conf, id),
      term,
      vote,
      leader,
      commit: log.commit,
      applied: log.applied,
      firstIndex: log.firstIndex,
      lastIndex: log.lastIndex,
      conf,
      leadTransferee: leading?.leadTransferee,
      uncommittedBytes: leading?.uncommittedBytes ?? 0,
      progress,
    };
  }
}

/**
 * Handles a message from a later term, and reports whether to process it further. Normally, the member
 * becomes a follower in that term (Raft §5.1). The exceptions are pre-vote requests, granted pre-votes, and
 * vote requests that arrive during the leader's lease.
 */
function acceptsLaterTerm(core: Core, message: Message): boolean {
  switch (message.type) {
    case 'pre-vote':
      return !refusesWithinLease(core, message);
    case 'pre-vote-response':
      // Only a rejection makes this member a follower, because it carries the voter's actual, later term. A
      // granted pre-vote only repeats the term that this member proposed, which no member has entered yet.
      if (!message.granted) core.becomeFollower(message.term, undefined);
      return true;
    case 'vote':
      if (refusesWithinLease(core, message)) return false;
      core.becomeFollower(message.term, undefined);
      return true;
    case 'append':
    case 'heartbeat':
    case 'commit':
    case 'snapshot':
      core.becomeFollower(message.term, message.from);
      return true;
    default:
      core.becomeFollower(message.term, undefined);
      assert(core.term === message.term, 'RAFT-2', 'the later term was not entered');
      return true;
  }
}

/**
 * Handles a message from an earlier term. Its content is ignored, but some messages get a response, because
 * the sender has to learn the current term to catch up.
 */
function answerStale(core: Core, message: Message): void {
  if (message.type === 'append' || message.type === 'heartbeat') {
    // Respond so that the stale leader learns the current term and steps down. This is only needed with
    // `checkQuorum` or `preVote`. Without them, this member's next election makes that leader step down
    // anyway.
    if (!core.config.checkQuorum && !core.config.preVote) return;
    acknowledge(core, message, 0);
  }
  if (message.type === 'pre-vote') refusePreVote(core, message);
}

function propose(core: Core, entryType: EntryType, data: Uint8Array): ProposalOutcome {
  if (core.role === 'leader') return proposeAsLeader(core, entryType, data);
  if (core.leader === undefined) return 'no-leader';
  if (!core.config.forwardProposals) return 'not-leader';
  if (data.length > core.config.entryBytesMax) return 'too-large';
  core.send({ type: 'propose', from: core.id, to: core.leader, term: 0, entryType, data });
  return 'forwarded';
}
