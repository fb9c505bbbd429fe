import { assert, type Clock, type Logger } from '@kubelab/component-base';
import { RpcError, StatusCode } from '@kubelab/rpc';
import type { Raft } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';
import type { MemberRecord } from '../../core/members/replicated-members.ts';
import { REMOVED_TEXT } from '../../transport/caller.ts';
import type { JoinRequest, JoinResponse } from '../../wire.ts';
import type { Leadership } from '../replication/leadership.ts';
import type { ClusterView } from './cluster-view.ts';
import { newMemberId } from './initial-cluster.ts';
import type { MemberChanges } from './member-changes.ts';

export interface JoinRequestsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly clusterView: ClusterView;
  readonly leadership: Pick<Leadership, 'isLeader'>;
  readonly raft: Pick<Raft, 'status' | 'termAt'>;
  readonly changes: Pick<MemberChanges, 'change'>;
  readonly learnersMax: number;
  /** Resolves when a quorum confirms that this member leads. */
  readonly confirmLeadership: () => Promise<void>;
  /** Reports whether the given member is connected, which shows that it is running. */
  readonly isConnected: (raftId: string) => boolean;
  /** Closes the given member's open streams, so that messages it sent earlier are ignored. */
  readonly forgetStreams: (raftId: string) => void;
}

/**
 * Handles, on the leader, the join requests of members that start without data.
 * Invariants
 *   CONF-4  an id that has acknowledged an entry or voted is not given to a member that has lost its data
 */
export class JoinRequests {
  readonly #options: JoinRequestsOptions;

  constructor(options: JoinRequestsOptions) {
    this.#options = options;
  }

  /**
   * Handles a Join request. Rejects with `not leader`, with etcd's error for removed members, or with the
   * reason why the change is not allowed.
   */
  async join(request: JoinRequest): Promise<JoinResponse> {
    const { clusterView, leadership, raft, log } = this.#options;
    if (!leadership.isLeader) throw new EtcdError('notLeader');
    const member = clusterView.members.get(request.raftId) ?? clusterView.members.at(request.peerUrls);
    if (member === undefined) throw new RpcError(StatusCode.FAILED_PRECONDITION, REMOVED_TEXT);
    // The member still appears to be connected. Either the caller is a second process with the same identity,
    // or the leader has not noticed yet that the old connection has closed.
    if (this.#options.isConnected(member.raftId)) {
      throw new RpcError(StatusCode.UNAVAILABLE, `member ${member.raftId} is up, and has not lost its data`);
    }
    this.#options.forgetStreams(member.raftId);
    if (this.#hasQuorumWithout(member)) await this.#options.confirmLeadership();
    const { term } = raft.status();
    const isNew = this.#hasNeverVoted(member);
    const raftId = isNew ? member.raftId : await this.#replace(member);
    if (!leadership.isLeader || raft.status().term !== term) throw new EtcdError('notLeader');
    assert(
      !isNew || this.#hasNeverVoted(member),
      'CONF-4',
      `${raftId} has already voted or acknowledged an entry`,
    );
    log.info('admitting a member that has no data', {
      name: request.name,
      was: member.raftId,
      member: raftId,
    });
    return { raftId, term, vote: clusterView.raftId, members: clusterView.members.all() };
  }

  /**
   * Returns true if there is no sign that the member has ever started: it has no client URLs and has
   * acknowledged no entries.
   *
   * It also requires that an entry of the current term has been committed, which shows that a quorum of the
   * other members has every committed entry. This last requirement is waived if the member is the second of
   * two voters.
   */
  #hasNeverVoted({ raftId, clientUrls }: MemberRecord): boolean {
    const { progress, commit, term } = this.#options.raft.status();
    const hasNeverStarted = clientUrls.length === 0;
    const hasNoProgress = (progress[raftId]?.match ?? 0) === 0;
    return (
      hasNeverStarted &&
      hasNoProgress &&
      (this.#options.raft.termAt(commit) === term || this.#isSecondVoter(raftId))
    );
  }

  /**
   * Reports whether the member is one of exactly two voters. If so, every entry committed since the member
   * was added required its acknowledgement.
   */
  #isSecondVoter(raftId: string): boolean {
    const { voters } = this.#options.raft.status().conf;
    return voters.length === 2 && voters.includes(raftId);
  }

  #hasQuorumWithout({ raftId }: MemberRecord): boolean {
    const { voters } = this.#options.raft.status().conf;
    return 2 * voters.filter((voter) => voter !== raftId).length > voters.length;
  }

  async #replace({ raftId, peerUrls }: MemberRecord): Promise<string> {
    const { clock, changes, learnersMax, log } = this.#options;
    const newId = newMemberId(peerUrls, clock.now());
    log.warn('assigning a new ID to a member that has lost its data', { was: raftId, member: newId });
    const member = { raftId: newId, peerUrls, isLearner: true, autoPromote: true };
    await changes.change({ kind: 'replace', raftId, member, learnersMax });
    return newId;
  }
}
