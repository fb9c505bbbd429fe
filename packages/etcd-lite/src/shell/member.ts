import { assert, Metrics, type Random } from '@kubelab/component-base';
import type { ClientTls, Init } from '@kubelab/rpc';
import { type Entry, type Message, Raft, type SnapshotMetadata, type SoftState } from 'raft-consensus';
import { AuthGate, type AuthOptions, authOptions } from '../auth/index.ts';
import { EtcdError } from '../core/errors.ts';
import { WatchHub } from '../core/mvcc/watch-hub.ts';
import { needsSpace, StateMachine } from '../core/state-machine.ts';
import type { PeerServiceOptions } from '../transport/peer-types.ts';
import { Peers, type PeersOptions, type PeerTransport } from '../transport/peers.ts';
import type { Wal } from '../wal/wal.ts';
import { type InternalRequest, internalRequestCodec } from '../wire.ts';
import { MemberCounts } from './counts.ts';
import { LeaseExpiry } from './lease-expiry.ts';
import { DEFAULT_TUNING, requestTimeoutMs, type Tuning } from './limits.ts';
import type { ClusterView } from './membership/cluster-view.ts';
import { MembershipManager, type MembershipManagerOptions } from './membership/membership-manager.ts';
import type { Checkpointer } from './replication/checkpointer.ts';
import { Leadership } from './replication/leadership.ts';
import { LogKeeper } from './replication/log-keeper.ts';
import type { Proposals } from './replication/proposals.ts';
import { LinearizableReads } from './replication/reads.ts';
import { Replication } from './replication/replication.ts';
import { type Started, type StartUpOptions, startUp } from './start-up.ts';
import { Sweeper } from './sweeper.ts';

export interface MemberOptions extends StartUpOptions, MembershipManagerOptions {
  readonly peerTls: ClientTls | undefined;
  /** Number of applied entries between two checkpoints. */
  readonly snapshotCount: number;
  readonly quotaBytes: number;
  readonly tuning?: Partial<Tuning>;
  /** Default: simple tokens, as in etcd. */
  readonly auth?: AuthOptions;
  readonly random: Random;
  readonly metrics?: Metrics;
  /** The connection to the other members; default: gRPC. */
  readonly makePeers?: (options: PeersOptions) => PeerTransport;
}

/**
 * One etcd member: its state machine, its Raft node, and its pending requests. Services use only this class,
 * and not its components.
 */
export class Member {
  readonly options: MemberOptions;
  readonly tuning: Tuning;
  readonly metrics: Metrics;
  readonly counts: MemberCounts;
  readonly machine: StateMachine;
  readonly watches: WatchHub;
  readonly leases: LeaseExpiry;
  readonly auth: AuthGate;
  readonly leadership: Leadership;
  readonly raft: Raft;
  readonly membershipManager: MembershipManager;
  readonly #peers: PeerTransport;
  readonly #replication: Replication;
  readonly #reads: LinearizableReads;
  readonly #wal: Wal;
  readonly #sweeper: Sweeper;
  readonly #checkpointer: Checkpointer;
  readonly #logKeeper: LogKeeper;
  #appliedTerm: number;
  #applied: number;
  /** The index of the last log entry at startup. */
  readonly foundTo: number;

  static async start(options: MemberOptions): Promise<Member> {
    const started = await startUp(options);
    return new Member(options, started);
  }

  private constructor(options: MemberOptions, started: Started) {
    this.options = options;
    this.tuning = { ...DEFAULT_TUNING, ...options.tuning };
    this.metrics = options.metrics ?? new Metrics();
    this.counts = new MemberCounts(options, this.tuning, this.metrics);
    this.#wal = started.wal;
    this.#wal.onFull = (isFull) => this.#diskFull(isFull);
    this.#checkpointer = started.checkpointer;
    this.machine = new StateMachine();
    this.machine.state = { ...(started.restored?.state ?? this.machine.state), members: started.members };
    this.#applied = started.initial.applied ?? 0;
    this.#appliedTerm = started.initial.log.snapshotTerm;
    this.foundTo = started.initial.log.entries.at(-1)?.index ?? this.#applied;
    this.auth = new AuthGate(this, options.auth ?? authOptions(options));
    this.watches = new WatchHub(() => this.machine.store);
    this.#sweeper = new Sweeper(() => this.machine.store, options.clock);
    this.raft = this.#makeRaft(started);
    this.#logKeeper = this.#makeLogKeeper();
    this.leadership = this.#makeLeadership();
    this.membershipManager = this.#makeMembershipManager(started);
    this.#peers = this.#makePeers();
    this.#reads = this.#makeReads();
    this.#replication = this.#makeReplication();
    this.leases = this.#makeLeases();
    if (started.initial.conf.voters.length === 1) {
      this.raft.campaign();
      this.#replication.node.wake();
    }
    if (this.clusterView.members.isRemoved(this.clusterView.raftId)) this.clusterView.changed();
    else void this.membershipManager.publishSelf();
  }

  /** The members of the cluster, and this member's identity among them. */
  get clusterView(): ClusterView {
    return this.membershipManager.clusterView;
  }
  get applied(): number {
    return this.#applied;
  }
  /** The last log entry that was applied to the state. */
  get position(): { readonly index: number; readonly term: number } {
    return { index: this.#applied, term: this.#appliedTerm };
  }
  /** The internal components from which metrics are read. */
  get parts() {
    return {
      peers: this.#peers,
      node: this.#replication.node,
      proposals: this.#replication.proposals,
      reads: this.#reads,
      wal: this.#wal,
    };
  }
  get isDiskFull(): boolean {
    return this.#wal.isFull || this.#wal.isWaiting;
  }
  get diskBytes(): number {
    return this.#wal.bytes + this.#checkpointer.bytes;
  }
  /** Resolves with the response once this member has applied the request. */
  propose(...request: Parameters<Proposals['propose']>): Promise<Init<object>> {
    const { isFull, isWaiting } = this.#wal;
    if (isWaiting || (isFull && needsSpace(request[0]))) return Promise.reject(new EtcdError('diskFull'));
    return this.#replication.proposals.propose(...request);
  }

  /** Resolves when local state contains every write acknowledged before this call. */
  linearize(): Promise<void> {
    return this.#reads.wait();
  }

  /** Writes the state to disk, so that the log before it can be deleted. */
  checkpoint(): Promise<void> {
    return this.#logKeeper.checkpoint();
  }

  /** Resolves when this member has freed the memory of everything that was compacted. */
  swept(): Promise<void> {
    return this.#sweeper.done();
  }

  /** Builds the options for the peer service, which other members call. */
  peerServiceOptions(
    answers: Pick<PeerServiceOptions, 'leaseRenew' | 'leaseTimeToLive' | 'hashKv'>,
  ): PeerServiceOptions {
    const { disk, log } = this.options;
    return {
      ...answers,
      ...this.membershipManager.service,
      disk,
      log,
      snapshotFolder: this.#checkpointer.folder,
      onMessages: (messages) => this.step(messages),
      onPeerDisconnected: (raftId) => this.leadership.peerDisconnected(raftId),
    };
  }

  /** Queries another member for information that only that member has. */
  askPeer: PeerTransport['ask'] = (...question) => this.#peers.ask(...question);

  step(messages: readonly Message[]): void {
    this.#replication.step(messages);
  }

  async stop(): Promise<void> {
    this.#replication.proposals.stop();
    this.#reads.stop();
    this.#sweeper.stop();
    this.leases.stop();
    this.leadership.stop();
    this.auth.stop();
    this.membershipManager.stop();
    this.#wal.stopWaiting();
    await this.#replication.stop();
    this.#peers.close();
    await this.#wal.close();
  }

  // ---- called by the driver ----

  #apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      assert(entry.index === this.#applied + 1, 'SM-4', `entry ${entry.index} after ${this.#applied}`);
      this.#applied = entry.index;
      if (entry.type === 'conf-change') this.membershipManager.changes.applied(entry);
      else if (entry.data.length > 0) this.#applyRequest(internalRequestCodec.decode(entry.data), entry.term);
      if (entry.term === this.#appliedTerm) continue;
      this.#appliedTerm = entry.term;
      this.#replication.proposals.termApplied(entry.term);
    }
    this.#reads.appliedTo(this.#applied);
    this.#sweeper.wake();
    this.#logKeeper.applied(entries);
  }

  #applyRequest(request: InternalRequest, term: number): void {
    const startMs = this.options.clock.monotonic();
    const applied = this.machine.apply(request, term, this.#applied);
    if (applied === undefined) return;
    this.counts.applied(request, applied, startMs);
    if (applied.error === undefined) {
      const granted = request.leaseGrant && this.machine.lessor.get(request.leaseGrant.ID);
      if (granted) this.leases.granted(granted);
      if (request.leaseRevoke !== null) this.leases.revoked(request.leaseRevoke.ID);
    }
    this.auth.changed(request.auth, applied);
    if (request.memberUpdate !== null) this.clusterView.changed();
    this.#replication.proposals.applied(request, applied);
    this.watches.publish(applied.changes);
  }

  async #restore(metadata: SnapshotMetadata): Promise<void> {
    const { state } = await this.#checkpointer.restore(metadata);
    this.watches.beforeRestore();
    this.machine.state = state;
    this.#applied = metadata.index;
    this.watches.restored();
    this.#reads.appliedTo(metadata.index);
    this.#appliedTerm = metadata.term;
    this.#replication.proposals.restored();
    this.#logKeeper.restored();
    this.auth.restored();
    this.clusterView.changed();
    this.options.log.info('restored a snapshot', { index: metadata.index, rev: state.store.revision });
  }

  /**
   * Called when the disk becomes full or has space again. On a full disk, transfers leadership, because
   * another member may still be able to write.
   */
  #diskFull(isFull: boolean): void {
    const { log, dataDir } = this.options;
    if (!isFull) return log.info('disk space is available again, accepting writes', { dataDir });
    log.error('no space left on the disk: writes are rejected until space is freed', { dataDir });
    void this.membershipManager.handover.toTransferee();
  }

  #leadershipChanged(state: SoftState): void {
    const wasLeader = this.leadership.isLeader;
    this.leadership.changed(state);
    const { isLeader } = this.leadership;
    if (isLeader && !wasLeader) this.leases.lead(this.options.electionMs);
    if (!isLeader && wasLeader) this.leases.stop();
    if (isLeader !== wasLeader) this.membershipManager.leads(isLeader);
  }

  // ---- assembly of the parts ----

  #makeRaft(started: Started): Raft {
    const { heartbeatMs, electionMs, random } = this.options;
    const { preVote, requestBytesMax } = this.tuning;
    const electionTicks = Math.max(2, Math.round(electionMs / heartbeatMs));
    return new Raft(
      { id: started.founding.raftId, electionTicks, preVote, entryBytesMax: requestBytesMax },
      started.initial,
      random,
    );
  }

  #makeLeadership(): Leadership {
    const { clock, random, log, electionMs } = this.options;
    return new Leadership({
      clock,
      random,
      log,
      electionMs,
      term: () => this.raft.term,
      forgetLeader: () => {
        this.raft.forgetLeader();
        this.#replication.node.wake();
      },
      campaign: () => this.#replication.campaign(),
    });
  }

  #makeMembershipManager({ founding }: Started): MembershipManager {
    return new MembershipManager({
      options: this.options,
      founding,
      raft: this.raft,
      leadership: this.leadership,
      members: () => this.machine.state.members,
      peers: () => this.#peers,
      wake: () => this.#replication.node.runSoon(),
      propose: (body) => this.propose(body),
      linearize: () => this.linearize(),
      proposeAgain: () => this.#replication.proposals.leaderKnown(),
    });
  }

  #makePeers(): PeerTransport {
    const { peerTls, log, clock, disk, cluster, peerUrls = cluster.self.peerUrls } = this.options;
    const makePeers = this.options.makePeers ?? ((options) => new Peers(options));
    return makePeers({
      self: this.clusterView.raftId,
      peers: this.clusterView.others(),
      clusterId: String(this.clusterView.clusterId),
      tls: peerTls,
      metrics: this.metrics,
      log,
      clock,
      disk,
      newestSnapshot: () => this.#logKeeper.snapshot(),
      onUnreachable: (id) => this.raft.reportUnreachable(id),
      onRemoved: () => this.clusterView.removed(),
      incarnations: this.membershipManager.incarnations,
      selfUrls: () => this.clusterView.urlsOfSelf(peerUrls),
      onDataLossDetected: () => this.membershipManager.stopAfterDataLoss(),
      onSnapshotSent: (id, ok) => {
        this.raft.reportSnapshot(id, ok);
        this.#replication.node.wake();
      },
    });
  }

  #makeReplication(): Replication {
    const { clock, heartbeatMs, electionMs, fatal } = this.options;
    return new Replication({
      raft: this.raft,
      peers: this.#peers,
      clock,
      tickMs: heartbeatMs,
      timeoutMs: requestTimeoutMs(electionMs),
      requestBytesMax: this.tuning.requestBytesMax,
      firstId: clock.now() * 1024,
      append: (record, mayBlock) => this.counts.timeWrite(() => this.#wal.append(record, mayBlock)),
      apply: (entries) => this.#apply(entries),
      restore: (metadata) => this.#restore(metadata),
      reads: (reads) => this.#reads.answered(reads),
      leadership: (state) => this.#leadershipChanged(state),
      leaderKnown: () => this.#reads.leaderKnown(),
      beforeRound: () => this.#reads.beforeRound(),
      fatal: (error) => fatal('the Raft node failed', error),
    });
  }

  #makeLogKeeper(): LogKeeper {
    const { snapshotCount, log, fatal } = this.options;
    return new LogKeeper({
      checkpointer: this.#checkpointer,
      wal: this.#wal,
      raft: this.raft,
      stateBytes: () => this.machine.store.bytes,
      snapshotCount,
      catchUpEntries: this.tuning.catchUpEntries,
      now: () => ({
        state: this.machine.state,
        metadata: { index: this.#applied, term: this.#appliedTerm, conf: this.raft.conf },
      }),
      log,
      fatal,
    });
  }

  #makeReads(): LinearizableReads {
    return new LinearizableReads({
      clock: this.options.clock,
      timeoutMs: requestTimeoutMs(this.options.electionMs),
      firstContext: this.options.clock.now() * 1024,
      readIndex: (context) => this.raft.readIndex(context),
      applied: () => this.#applied,
      wake: () => this.#replication.node.wake(),
    });
  }

  #makeLeases(): LeaseExpiry {
    const { clock, log } = this.options;
    return new LeaseExpiry({
      clock,
      log,
      leases: () => this.machine.lessor.all(),
      lease: (id) => this.machine.lessor.get(id),
      confirmLeadership: () => this.linearize(),
      revoke: (id) => this.propose({ leaseRevoke: { ID: id }, header: this.auth.asRoot() }, true),
      checkpoint: (leases) => this.propose({ leaseCheckpoint: { leases } }),
    });
  }
}
