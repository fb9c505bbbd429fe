import type { Clock, Logger } from '@kubelab/component-base';
import type { Init } from '@kubelab/rpc';
import type { Raft } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';
import type { MemberChange, ReplicatedMembers } from '../../core/members/replicated-members.ts';
import { REMOVED_TEXT } from '../../transport/caller.ts';
import type { PeerTransport } from '../../transport/peers.ts';
import type { Incarnations, PeerServiceOptions } from '../../transport/peer-types.ts';
import type { ClusterDescription, RequestBody } from '../../wire.ts';
import { Handover } from '../replication/handover.ts';
import type { Leadership } from '../replication/leadership.ts';
import { AutoPromotion } from './auto-promotion.ts';
import { ClusterView } from './cluster-view.ts';
import type { Founding } from './founding.ts';
import type { InitialCluster } from './initial-cluster.ts';
import { JoinRequests } from './join-requests.ts';
import { MemberChanges } from './member-changes.ts';
import { requestTimeoutMs } from '../limits.ts';

export interface MembershipManagerOptions {
  readonly cluster: InitialCluster;
  readonly clientUrls: readonly string[];
  /**
   * This member's peer URLs, taken from its current flags. Defaults to the URLs in `cluster`, which may be
   * outdated.
   */
  readonly peerUrls?: readonly string[];
  readonly clock: Clock;
  readonly log: Logger;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** etcd's `--strict-reconfig-check`; default true. */
  readonly strictReconfig?: boolean;
  /** etcd's `--max-learners`; default 1. */
  readonly learnersMax?: number;
  /**
   * Whether the leader promotes every learner that has caught up. Default: only those that were added with
   * `autoPromote`.
   */
  readonly autoPromote?: boolean;
  /** Called when this member was removed from the cluster and has to stop. */
  readonly onRemoved?: () => void;
  readonly fatal: (msg: string, error: unknown) => void;
}

/** The parts of the member that membership needs. */
export interface MembershipHost {
  readonly options: MembershipManagerOptions;
  readonly founding: Founding;
  readonly raft: Raft;
  readonly leadership: Leadership;
  readonly members: () => ReplicatedMembers;
  readonly peers: () => PeerTransport;
  readonly wake: () => void;
  readonly propose: (body: RequestBody) => Promise<Init<object>>;
  readonly linearize: () => Promise<void>;
  /** Retries the proposals that no leader has accepted yet. */
  readonly proposeAgain: () => void;
}

/** As in etcd, this delay lets the other members learn of the removal before the connections close. */
const REMOVED_DELAY_MS = 1000;

/**
 * Groups the components that manage cluster membership: the cluster view, member changes, join requests,
 * promotion and handover.
 */
export class MembershipManager {
  readonly clusterView: ClusterView;
  readonly changes: MemberChanges;
  readonly handover: Handover;
  readonly learnersMax: number;
  readonly #host: MembershipHost;
  readonly #promotion: AutoPromotion;
  readonly #joinRequests: JoinRequests;
  #forgetStreams: (raftId: string) => void = () => undefined;

  constructor(host: MembershipHost) {
    this.#host = host;
    const { options, founding, raft, leadership, peers, wake } = host;
    const { clock, log, heartbeatMs, electionMs } = options;
    this.learnersMax = options.learnersMax ?? 1;
    const clusterView = new ClusterView({
      founding,
      members: host.members,
      onOthers: (others) => peers().setPeers(others),
      onRemoved: () => this.#leave(),
    });
    this.clusterView = clusterView;
    const onOver = (): void => host.proposeAgain();
    const surroundings = { clock, log };
    const consensus = { raft, leadership, clusterView };
    this.handover = new Handover({ raft, leadership, peers, clock, log, electionMs, wake, onOver });
    this.changes = new MemberChanges({
      ...consensus,
      peers,
      wake,
      clock,
      heartbeatMs,
      timeoutMs: requestTimeoutMs(electionMs),
      isStrict: options.strictReconfig ?? true,
      handOver: () => this.handover.toTransferee(),
    });
    const { changes, learnersMax } = this;
    this.#promotion = new AutoPromotion({
      ...surroundings,
      ...consensus,
      changes,
      isForAll: options.autoPromote ?? false,
      intervalMs: 2 * heartbeatMs,
    });
    this.#joinRequests = new JoinRequests({
      ...surroundings,
      ...consensus,
      changes,
      learnersMax,
      confirmLeadership: () => host.linearize(),
      isConnected: (raftId) => peers().activeSinceMs(raftId) !== undefined,
      forgetStreams: (raftId) => this.#forgetStreams(raftId),
    });
  }

  /** The RPCs that this class provides for the other members. */
  get service() {
    const { clusterView, changes } = this;
    return {
      clusterId: String(clusterView.clusterId),
      raftId: clusterView.raftId,
      describe: () => this.describe(),
      join: (request) => this.#joinRequests.join(request),
      changeMembers: async (change) => {
        if (!this.#host.leadership.isLeader) throw new EtcdError('notLeader');
        const members = await changes.change(JSON.parse(change) as MemberChange);
        return { members, index: this.#host.raft.status().commit };
      },
      isRemoved: (raftId) => clusterView.members.isRemoved(raftId),
      incarnations: this.incarnations,
      onDataLossDetected: () => this.stopAfterDataLoss(),
      onMet: (raftId, urls) => clusterView.met(raftId, urls),
      onStreams: (forget) => {
        this.#forgetStreams = forget;
      },
    } satisfies Partial<PeerServiceOptions>;
  }

  /** This member's incarnation, and the recorded incarnations of the other members. */
  get incarnations(): Incarnations {
    const { founding } = this.#host;
    return {
      own: founding.incarnation ?? '',
      of: (raftId) => this.clusterView.members.get(raftId)?.incarnation ?? '',
    };
  }

  /**
   * CONF-8: stops this member because it has lost data. Its peers remember an earlier incarnation of this
   * member that had more data. If it kept running, it could contradict the votes and acknowledgements that it
   * sent before the loss.
   */
  stopAfterDataLoss(): void {
    const { fatal, cluster } = this.#host.options;
    const advice = new Error(
      'remove the data directory and start with --initial-cluster-state=existing and all members in --initial-cluster: ' +
        `${cluster.self.name} then gets a new id`,
    );
    fatal('the other members know an earlier incarnation of this member, whose data has been lost', advice);
  }

  describe(): ClusterDescription {
    const { founding, raft, leadership } = this.#host;
    const { members, raftId, clusterId } = this.clusterView;
    const { lastIndex, term } = raft.status();
    return {
      clusterId,
      raftId,
      term,
      isFresh: founding.isFounder && lastIndex <= founding.first.index,
      leader: leadership.leader ?? '',
      members: members.all(),
      removedMembers: members.removed,
    };
  }

  leads(isLeader: boolean): void {
    if (isLeader) this.#promotion.lead();
    else this.#promotion.stop();
  }

  /**
   * Publishes the URLs at which clients reach this member. This is done at each start, because they may have
   * changed.
   */
  async publishSelf(): Promise<void> {
    const { options, propose, founding } = this.#host;
    const { incarnation = '' } = founding;
    const { cluster, clientUrls, log, clock, heartbeatMs } = options;
    const { raftId } = this.clusterView;
    const { name } = cluster.self;
    for (;;) {
      const known = this.clusterView.self;
      const isKnown = known?.name === name && (known.incarnation !== '' || incarnation === '');
      if (isKnown && known.clientUrls.join(',') === clientUrls.join(',')) return;
      try {
        await propose({ memberAttributes: { raftId, name, clientUrls: [...clientUrls], incarnation } });
        // Finish only if this member is in the member list. A joining member's name cannot be stored before
        // that, so the loop tries again.
        if (this.clusterView.self !== undefined) return;
      } catch (err) {
        if (err instanceof EtcdError && err.reason === 'stopped') return;
        log.debug('failed to publish this member to the cluster', { err });
        await clock.sleep(heartbeatMs);
      }
    }
  }

  stop(): void {
    this.changes.stop();
    this.#promotion.stop();
  }

  #leave(): void {
    const { clock, log, onRemoved } = this.#host.options;
    log.error(REMOVED_TEXT, {
      member: this.clusterView.raftId,
      advice: 'its data directory can be removed; to bring the member back, add it as a new member',
    });
    // The delay lets the other members learn of the removal before the connections close. Skip it if this
    // member has only just started, because it has no connections yet.
    const hasTakenPart = this.#host.leadership.term > 0;
    clock.setTimer(hasTakenPart ? REMOVED_DELAY_MS : 0, () => onRemoved?.());
  }
}
