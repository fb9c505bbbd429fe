/**
 * Elects a leader (Raft §5.2, §5.4.1; thesis §9.6). A member that has not heard from a leader for a random
 * time asks the others for their votes, and wins with a majority. A member votes at most once in a term, and
 * only for a candidate whose log is at least as up to date as its own.
 *
 * A pre-vote comes first: it asks whether the member could win, so that one that was cut off does not disrupt
 * a working cluster. A campaign goes through `tickElection`, `campaign`, `handleVote` and `recordVote`.
 *
 * In etcd: `tickElection`, `campaign` and `poll` in raft.go of etcd-io/raft.
 */
import { assert } from './assert.ts';
import type { Core } from './core.ts';
import { startLeading } from './leader.ts';
import type { PreVoteMessage, PreVoteResponseMessage, VoteMessage, VoteResponseMessage } from './messages.ts';
import { voteResult } from './quorum.ts';
import type { NodeId } from './types.ts';

/** How a campaign begins. `transfer` is a campaign that the leader requested for a leadership transfer. */
export type CampaignType = 'pre-vote' | 'election' | 'transfer';

export function tickElection(core: Core): void {
  core.electionElapsed++;
  if (core.electionElapsed < core.electionTimeout || !core.isPromotable()) return;
  core.electionElapsed = 0;
  tryCampaign(core, core.config.preVote ? 'pre-vote' : 'election');
}

export function tryCampaign(core: Core, type: CampaignType): void {
  if (core.role === 'leader' || !core.isPromotable()) return;
  // RAFT-10: do not start an election while a configuration change is committed but not yet applied, because
  // the election would use the wrong quorum.
  if (core.log.hasUnappliedConf()) return;
  campaign(core, type);
}

function campaign(core: Core, type: CampaignType): void {
  assert(!core.log.hasUnappliedConf(), 'RAFT-10', 'campaign with an unapplied configuration change');
  if (type === 'pre-vote') {
    core.becomePreCandidate();
    askForVotes(core, type);
    recordVote(core, core.id, true);
  } else {
    core.becomeCandidate();
    askForVotes(core, type);
  }
}

function askForVotes(core: Core, type: CampaignType): void {
  const { lastIndex, lastTerm } = core.log;
  const from = core.id;
  for (const to of new Set([...core.conf.voters, ...core.conf.votersOutgoing])) {
    if (to === from) continue;
    if (type === 'pre-vote') {
      core.send({ type: 'pre-vote', from, to, term: core.term + 1, lastIndex, lastTerm });
    } else {
      const isTransfer = type === 'transfer';
      core.send({ type: 'vote', from, to, term: core.term, lastIndex, lastTerm, isTransfer });
    }
  }
}

/** Records a voter's response. Only its first response counts. */
export function recordVote(core: Core, voter: NodeId, granted: boolean): void {
  if (!core.votes.has(voter)) core.votes.set(voter, granted);
  const result = voteResult(core.conf, (id) => core.votes.get(id));
  if (result === 'lost') core.becomeFollower(core.term, undefined);
  if (result !== 'won') return;
  if (core.role === 'pre-candidate') campaign(core, 'election');
  else startLeading(core);
}

/**
 * Reports whether a vote request must be ignored because the leader's lease is still valid. During the lease,
 * a member neither votes nor adopts a candidate's term.
 */
export function refusesWithinLease(core: Core, message: VoteMessage | PreVoteMessage): boolean {
  if (message.type === 'vote' && message.isTransfer) return false;
  return (
    core.config.checkQuorum && core.leader !== undefined && core.electionElapsed < core.config.electionTicks
  );
}

// #region vote
export function handleVote(core: Core, message: VoteMessage): void {
  const isFree = core.vote === message.from || (core.vote === undefined && core.leader === undefined);
  const granted = isFree && core.log.isUpToDate(message.lastIndex, message.lastTerm);
  if (granted) {
    core.castVote(message.from);
    core.electionElapsed = 0;
  }
  // A learner also responds to vote requests, because it may have been promoted to voter without knowing it
  // yet.
  answerVote(core, message, 'vote-response', core.term, granted);
}
// #endregion

export function handlePreVote(core: Core, message: PreVoteMessage): void {
  const isFree =
    message.term > core.term ||
    core.vote === message.from ||
    (core.vote === undefined && core.leader === undefined);
  const granted = isFree && core.log.isUpToDate(message.lastIndex, message.lastTerm);
  // If the pre-vote is granted, the response carries the requested term, which is ahead of this member's
  // term. If it is rejected, the response carries this member's term, so that the candidate can catch up.
  const term = granted ? message.term : core.term;
  answerVote(core, message, 'pre-vote-response', term, granted);
}

/** Rejects a pre-vote request, including one from an earlier term. */
export function refusePreVote(core: Core, message: PreVoteMessage): void {
  answerVote(core, message, 'pre-vote-response', core.term, false);
}

function answerVote(
  core: Core,
  { from: to }: VoteMessage | PreVoteMessage,
  type: 'vote-response' | 'pre-vote-response',
  term: number,
  granted: boolean,
): void {
  const { commit } = core.log;
  core.send({ type, from: core.id, to, term, granted, commit, commitTerm: core.log.termAt(commit) ?? 0 });
}

/**
 * Adopts the commit index from a vote response, if this log has the same entry at that index. The entry may
 * be from any term.
 */
export function learnCommit(
  core: Core,
  { commit, commitTerm }: VoteResponseMessage | PreVoteResponseMessage,
): void {
  if (commit > core.log.commit && core.log.matches(commit, commitTerm)) core.log.commitTo(commit);
}
