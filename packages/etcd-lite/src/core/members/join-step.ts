import { assert } from '@kubelab/component-base';
import type { ClusterDescription } from '../../wire.ts';

/** The next step for a member that starts without data, based on the other members' responses so far. */
export type JoinStep =
  | { readonly kind: 'wait' }
  /** No member has data: bootstrap the cluster, and do not vote in any term up to `term`. */
  | { readonly kind: 'found'; readonly term: number }
  /** The cluster already exists: send a join request to its leader. */
  | { readonly kind: 'join'; readonly leader: string; readonly urls: readonly string[] }
  | { readonly kind: 'foreign'; readonly clusterId: number };

/**
 * Decides how a member without data starts. Only the other members can tell whether it is new or has lost its
 * data.
 *
 * If any other member has data, the leader decides. Otherwise the cluster is bootstrapped as soon as a
 * majority of the members is new, because no quorum can then remember an earlier decision. A peer that has
 * just bootstrapped counts as new only if it queried this member first (`hasAsked`). Otherwise this member
 * may have helped to commit entries and then lost its data. This check is not needed if all members respond
 * and none has data.
 * Invariants
 *   CONF-7  a cluster is bootstrapped only by a majority without data, none of which knows of a member with
 *           data
 */
export function nextJoinStep(
  clusterId: number,
  memberCount: number,
  answers: readonly ClusterDescription[],
  hasAsked: (raftId: string) => boolean = () => false,
): JoinStep {
  const foreign = answers.find((answer) => answer.clusterId !== clusterId);
  if (foreign !== undefined) return { kind: 'foreign', clusterId: foreign.clusterId };
  const old = answers.filter(({ isFresh }) => !isFresh);
  if (old.length > 0) return stepByLeader(old);
  const newCount = 1 + answers.filter(({ raftId }) => raftId === '' || hasAsked(raftId)).length;
  const isMajority = 2 * newCount > memberCount || answers.length === memberCount - 1;
  if (!isMajority) return { kind: 'wait' };
  assert(
    answers.every(({ isFresh }) => isFresh),
    'CONF-7',
    'a member has data',
  );
  return { kind: 'found', term: Math.max(1, ...answers.map(({ term }) => term)) };
}

/**
 * Chooses the next step from the response with the highest term, because that response identifies the most
 * recent leader.
 */
export function stepByLeader(answers: readonly ClusterDescription[]): JoinStep {
  const [newest] = answers.filter(({ leader }) => leader !== '').sort((a, b) => b.term - a.term);
  if (newest === undefined) return { kind: 'wait' };
  const urls = newest.members.find(({ raftId }) => raftId === newest.leader)?.peerUrls;
  return urls === undefined ? { kind: 'wait' } : { kind: 'join', leader: newest.leader, urls };
}
