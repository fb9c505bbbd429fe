/**
 * The state of one member and its role transitions. The handlers (`follower.ts`, `candidate.ts`, `leader.ts`,
 * `election.ts`) act on it; `raft.ts` is the interface for callers. Nothing here does I/O or reads a clock,
 * and the only source of randomness is `random`.
 */
import { assert } from './assert.ts';
import { isVoter } from './conf-change.ts';
import type { RaftConfig } from './config.ts';
import { RaftLog } from './log.ts';
import { type Message, mustWaitForWrite } from './messages.ts';
import type { Progress } from './progress.ts';
import type { ReadRounds } from './read-index.ts';
import type { ConfState, InitialState, NodeId, Random, ReadState, Role } from './types.ts';

/** The state that only a leader has. It is recreated for each term in which the member leads. */
export interface Leadership {
  readonly progress: Map<NodeId, Progress>;
  readonly reads: ReadRounds;
  /**
   * The index of the empty entry that started this term. Once it is committed, so is everything before it.
   */
  readonly firstIndex: number;
  /** No further configuration change is accepted until this index is applied. */
  pendingConfIndex: number;
  leadTransferee: NodeId | undefined;
  uncommittedBytes: number;
  /** True if the leader may need to send entries, a commit index or a snapshot to another member. */
  isAppendDue: boolean;
}

export class Core {
  readonly config: RaftConfig;
  readonly log: RaftLog;
  readonly #random: Random;

  term: number;
  vote: NodeId | undefined;
  role: Role = 'follower';
  leader: NodeId | undefined = undefined;
  conf: ConfState;
  /** The configuration as of `log.applied`, which a snapshot of the applied state must contain. */
  appliedConf: ConfState;

  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** Randomized in [electionTicks, 2 × electionTicks) for each term and each campaign. */
  electionTimeout = 0;
  readonly votes = new Map<NodeId, boolean>();
  /** A candidate's vote for itself only counts once it is durable (RAFT-8). */
  isOwnVoteUnwritten = false;
  leading: Leadership | undefined = undefined;

  messages: Message[] = [];
  messagesAfterWrite: Message[] = [];
  reads: ReadState[] = [];

  constructor(config: RaftConfig, initial: InitialState, random: Random) {
    this.config = config;
    this.#random = random;
    this.log = new RaftLog(initial);
    // If the log has a later term than the hard state, a torn write stored the entries but not the term. Use
    // the log's term, with no vote. This member cannot have voted in that term, because a vote is always
    // stored together with its term.
    const { term, vote } = initial.hardState;
    this.term = Math.max(term, this.log.lastTerm);
    this.vote = this.term === term ? vote : undefined;
    this.conf = initial.conf;
    this.appliedConf = initial.conf;
    this.#restartElectionTimer();
  }

  get id(): NodeId {
    return this.config.id;
  }

  /** Returns the leader-only state. Throws if this member is not the leader. */
  leadership(): Leadership {
    assert(this.leading !== undefined, 'RAFT-1', `${this.id} is not the leader`);
    return this.leading;
  }

  send(message: Message): void {
    if (mustWaitForWrite(message)) this.messagesAfterWrite.push(message);
    else this.messages.push(message);
  }

  /**
   * Reports whether this member may campaign. Returns false for learners, and while a snapshot is waiting to
   * be restored.
   */
  isPromotable(): boolean {
    return isVoter(this.conf, this.id) && this.log.applied >= this.log.snapshotIndex;
  }

  /** Records this member's vote. RAFT-1: at most one vote per term. */
  castVote(to: NodeId): void {
    assert(
      this.vote === undefined || this.vote === to,
      'RAFT-1',
      `second vote in term ${this.term}: ${this.vote}, ${to}`,
    );
    this.vote = to;
  }

  becomeFollower(term: number, leader: NodeId | undefined): void {
    this.#enterTerm(term);
    this.role = 'follower';
    this.leader = leader;
  }

  /**
   * Becomes a pre-candidate. A pre-vote changes neither the term nor the vote, so nothing has to be persisted
   * (thesis §9.6).
   */
  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'RAFT-1', 'a leader does not campaign');
    this.#enterTerm(this.term);
    this.role = 'pre-candidate';
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'RAFT-1', 'a leader does not campaign');
    this.#enterTerm(this.term + 1);
    this.role = 'candidate';
    this.castVote(this.id);
    this.isOwnVoteUnwritten = true;
  }

  becomeLeader(leading: Leadership): void {
    assert(this.role === 'candidate', 'RAFT-1', `a ${this.role} cannot become leader`);
    this.#enterTerm(this.term);
    this.role = 'leader';
    this.leader = this.id;
    this.leading = leading;
  }

  /**
   * Sets the term and resets the role-specific state. Called for every role change. RAFT-2: terms never
   * decrease.
   */
  #enterTerm(term: number): void {
    assert(term >= this.term, 'RAFT-2', `term decreases from ${this.term} to ${term}`);
    if (term > this.term) {
      this.term = term;
      this.vote = undefined;
    }
    this.leader = undefined;
    this.leading = undefined;
    this.votes.clear();
    this.isOwnVoteUnwritten = false;
    this.#restartElectionTimer();
  }

  #restartElectionTimer(): void {
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    const { electionTicks } = this.config;
    this.electionTimeout = electionTicks + this.#random.int(electionTicks);
  }
}
