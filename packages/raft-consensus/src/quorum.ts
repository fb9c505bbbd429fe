/**
 * Decides what a majority of the voters has agreed on: the result of an election, and the highest index that
 * can be committed. Any two majorities share a voter, which is why two leaders cannot decide differently.
 *
 * While the membership changes (a joint configuration), a decision needs a majority of both `voters` and
 * `votersOutgoing` (Raft §6). At other times, `votersOutgoing` is empty.
 *
 * In etcd: `CommittedIndex` and `VoteResult` in quorum/majority.go and quorum/joint.go of etcd-io/raft.
 */
import type { ConfState, NodeId } from './types.ts';

export type VoteResult = 'won' | 'lost' | 'pending';

type Halves = Pick<ConfState, 'voters' | 'votersOutgoing'>;

/** Returns the highest index that a quorum has reached. `reached(id)` returns the index of each voter. */
export function quorumIndex(conf: Halves, reached: (id: NodeId) => number): number {
  const incoming = majorityIndex(conf.voters, reached);
  if (conf.votersOutgoing.length === 0) return incoming;
  return Math.min(incoming, majorityIndex(conf.votersOutgoing, reached));
}

/** Computes the outcome of a vote. `vote(id)` returns undefined for a voter that has not answered yet. */
export function voteResult(conf: Halves, vote: (id: NodeId) => boolean | undefined): VoteResult {
  const incoming = majorityVote(conf.voters, vote);
  if (conf.votersOutgoing.length === 0) return incoming;
  const outgoing = majorityVote(conf.votersOutgoing, vote);
  if (incoming === outgoing) return incoming;
  return incoming === 'lost' || outgoing === 'lost' ? 'lost' : 'pending';
}

function majorityIndex(voters: readonly NodeId[], reached: (id: NodeId) => number): number {
  const indexes = voters.map(reached).sort((a, b) => b - a);
  return indexes[Math.floor(indexes.length / 2)] ?? 0;
}

function majorityVote(voters: readonly NodeId[], vote: (id: NodeId) => boolean | undefined): VoteResult {
  const needed = Math.floor(voters.length / 2) + 1;
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const answer = vote(voter);
    if (answer === true) granted++;
    if (answer === undefined) missing++;
  }
  if (granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}
