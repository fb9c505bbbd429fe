import { seededRandom, silentLogger } from '@kubelab/component-base';
import {
  authService,
  clusterService,
  isAnotherIncarnation,
  type JoinRequest,
  kvService,
  leaseService,
  Member,
  maintenanceService,
  makeJoin,
  PeerListener,
  type PeerServiceOptions,
  parseInitialCluster,
  receiveSnapshot,
  snapshotService,
} from '@kubelab/etcd-lite';
import { RpcError, StatusCode } from '@kubelab/rpc';
import type { HashKVRequest, LeaseTimeToLiveRequest } from '@kubelab/rpc/etcd';
import type { Message } from 'raft-consensus';
import type { Tearing } from './inode.ts';
import { SimDisk } from './sim-disk.ts';
import type { Endpoint, Reception, Sender, SimNetwork } from './sim-network.ts';
import type { ProcessRun, Timeline } from './timeline.ts';

export interface NodeSettings {
  readonly nodeCount: number;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly snapshotCount: number;
  readonly walSegmentBytes: number;
  /** The storage quota. The default is more than any run needs. */
  readonly quotaBytes?: number;
  /** The maximum size of one fragment of a watch response. If omitted, etcd-lite's default applies. */
  readonly fragmentBytesMax?: number;
  /**
   * `strictReconfig` and `autoPromote` are off by default, so that membership only changes when a test
   * changes it.
   */
  readonly strictReconfig?: boolean;
  readonly autoPromote?: boolean;
}

export interface NodeEvents {
  /** Called when the process exits on its own, after a disk failure or an invariant violation. */
  onFatal(node: SimNode, msg: string, error: unknown): void;
  onStartFailed(node: SimNode, error: unknown): void;
  onStarted(node: SimNode): void;
  /** Called when the member has been removed from the cluster and has exited. */
  onLeft(node: SimNode): void;
}

/** A running member: the store's own code and its services. */
export interface Running {
  readonly member: Member;
  readonly kv: ReturnType<typeof kvService>;
  readonly lease: ReturnType<typeof leaseService>;
  readonly maintenance: ReturnType<typeof maintenanceService>;
  readonly cluster: ReturnType<typeof clusterService>;
  readonly snapshot: ReturnType<typeof snapshotService>;
  readonly auth: ReturnType<typeof authService>;
}

/** The handlers for calls from other members, keyed by RPC name. */
type Answers = Readonly<Record<string, (request: never) => Promise<object>>>;

const CLUSTER_TOKEN = 'sim';

/** One machine: a persistent disk, and a process that can be started and stopped. */
export class SimNode implements Endpoint {
  readonly name: string;
  readonly disk: SimDisk;
  /**
   * The URLs at which other members reach this machine. While the machine is being moved, the last entry is
   * the new URL.
   */
  urls: readonly string[];
  running: Running | undefined;
  /** True if the machine has not joined the cluster yet, or has left it. */
  isOut = false;
  /** True if bits on the machine's disk have been corrupted. */
  isDamaged = false;
  /** True if corruption was detected, so the machine must not restart with its current data. */
  isRetired = false;
  /** True if the machine's disk contains the data of a cluster member. */
  hasData = false;
  /** The machine's last known Raft ID. A member that has lost its data is assigned a new ID. */
  id: string;
  /**
   * Whether the machine still starts with the flags for bootstrapping a new cluster, instead of those for
   * joining one.
   */
  isFounding = true;
  readonly #settings: NodeSettings;
  readonly #timeline: Timeline;
  readonly #network: SimNetwork;
  readonly #events: NodeEvents;
  readonly #seed: number;
  readonly #skewMs: number;
  #cluster: ReturnType<typeof parseInitialCluster>;
  #isStopping = false;
  #run: ProcessRun;
  #lifeCount = 0;
  #snapshotsReceived = 0;
  #peerListener = new PeerListener();
  #service: PeerServiceOptions | undefined;
  /**
   * For each peer's Raft ID, the highest stream number that is ignored. That peer's messages are only
   * accepted on streams with higher numbers.
   */
  readonly #ignoredStreams = new Map<string, number>();

  constructor(
    name: string,
    seed: number,
    world: { readonly timeline: Timeline; readonly network: SimNetwork; readonly events: NodeEvents },
    settings: NodeSettings,
  ) {
    this.name = name;
    this.urls = [urlOf(name)];
    this.#seed = seed;
    this.#settings = settings;
    this.#timeline = world.timeline;
    this.#network = world.network;
    this.#events = world.events;
    const random = seededRandom(seed);
    this.#skewMs = random.int(10_000);
    this.disk = new SimDisk(world.timeline, random);
    this.#run = { node: name, isAlive: false, pausedUntilMs: 0 };
    const founders = Array.from({ length: settings.nodeCount }, (_, i) => `n${i + 1}`);
    const first = founders.includes(name) ? founders : [name];
    const peers = first.map((each) => `${each}=${urlOf(each)}`);
    this.#cluster = parseInitialCluster(peers, name, CLUSTER_TOKEN);
    this.id = this.#cluster.self.raftId;
  }

  get url(): string {
    return this.urls.at(-1) ?? '';
  }
  get run(): ProcessRun {
    return this.#run;
  }
  /** The member that serves clients on this node, or undefined if it is stopping or not running. */
  get serving(): Running | undefined {
    return this.#isStopping ? undefined : this.running;
  }
  get served(): string | undefined {
    return this.#run.isAlive && this.running !== undefined ? this.#service?.raftId : undefined;
  }
  get isUp(): boolean {
    return this.#run.isAlive;
  }

  start(): void {
    const run = { node: this.name, isAlive: true, pausedUntilMs: 0 };
    this.#run = run;
    this.#isStopping = false;
    this.#lifeCount++;
    this.#peerListener = new PeerListener();
    this.#ignoredStreams.clear();
    this.#timeline.at(0, run, { event: 'start' }, () => {
      this.#startMember(run).then(
        (running) => {
          if (!run.isAlive) return;
          this.running = running;
          this.id = running.member.clusterView.raftId;
          this.hasData = true;
          running.member.leadership.findLeader();
          this.#events.onStarted(this);
        },
        (err: unknown) => run.isAlive && this.#events.onStartFailed(this, err),
      );
    });
  }

  /** Simulates a power failure. */
  crash(tearing: Tearing): void {
    this.#run.isAlive = false;
    this.running = undefined;
    this.#service = undefined;
    this.disk.crash(tearing);
    Object.assign(this.disk.behaviour, { isFull: false, failsSync: false, slowness: 1 });
  }

  /** Stops the process gracefully: leadership is transferred, and written data is kept. */
  async stop(): Promise<void> {
    const run = this.#run;
    await this.running?.member.membershipManager.handover.toTransferee();
    this.#isStopping = true;
    await this.running?.member.stop();
    if (run.isAlive) this.crash('none-lost');
  }

  /** Replaces the disk of a machine that is down. */
  wipe(): void {
    this.disk.wipe();
    this.hasData = false;
    this.isRetired = false;
    this.isDamaged = false;
  }

  /**
   * Changes the machine's flags so that it joins an existing cluster with these members
   * (`--initial-cluster`).
   */
  joins(initialCluster: readonly string[]): void {
    this.#cluster = parseInitialCluster(initialCluster, this.name, CLUSTER_TOKEN);
    this.isFounding = false;
  }

  // ---- Endpoint ----

  admits({ raftId, stream, incarnation, incarnationTo, urls }: Sender, to: string): Reception {
    const service = this.#service;
    if (service === undefined || this.running === undefined) return 'no';
    if (service.isRemoved(raftId)) return 'removed';
    if (to !== service.raftId) return 'no';
    if (isAnotherIncarnation(service.incarnations.of(raftId), incarnation)) return 'forgotten';
    if (isAnotherIncarnation(incarnationTo, service.incarnations.own)) service.onDataLossDetected();
    else service.onMet(raftId, urls);
    return stream > (this.#ignoredStreams.get(raftId) ?? 0) ? 'yes' : 'no';
  }

  deliver(messages: readonly Message[]): void {
    this.#service?.onMessages(messages);
  }

  receiveSnapshot(chunks: Parameters<Endpoint['receiveSnapshot']>[0]): Promise<void> {
    if (this.#service === undefined) return Promise.reject(new Error('not serving yet'));
    return receiveSnapshot(chunks, `incoming-${this.#snapshotsReceived++}.tmp`, this.#service);
  }

  async answer(question: string, request: object): Promise<object> {
    if (question === 'Describe')
      return this.#peerListener.describe((request as { raftId?: string }).raftId ?? '');
    if (question === 'Join') return (await this.#peerListener.member).join(request as JoinRequest);
    const service = this.#service;
    if (service === undefined) throw new RpcError(StatusCode.UNAVAILABLE, 'not serving yet');
    const answers: Answers = {
      LeaseRenew: async ({ ID }: { ID: number }) => ({ TTL: await service.leaseRenew(ID) }),
      LeaseTimeToLive: (asked: LeaseTimeToLiveRequest) => service.leaseTimeToLive(asked),
      HashKV: (asked: HashKVRequest) => service.hashKv(asked),
      ChangeMembers: ({ change }: { change: string }) => service.changeMembers(change),
    };
    const answer = answers[question];
    if (answer === undefined) throw new RpcError(StatusCode.UNIMPLEMENTED, question);
    return answer(request as never);
  }

  /** Called when a broken connection is noticed. */
  peerDisconnected(id: string): void {
    this.running?.member.leadership.peerDisconnected(id);
  }

  async #startMember(run: ProcessRun): Promise<Running> {
    const { heartbeatMs, electionMs, snapshotCount, walSegmentBytes, fragmentBytesMax } = this.#settings;
    const { quotaBytes = 1 << 30, strictReconfig = false, autoPromote = false } = this.#settings;
    const clock = this.#timeline.clockOf(run, this.#skewMs);
    const cluster = this.#cluster;
    const peerListener = this.#peerListener;
    const onRemoved = (): void => this.#leave(run);
    const member = await Member.start({
      cluster,
      dataDir: '/data',
      clientUrls: [`http://${this.name}:2379`],
      peerUrls: this.urls,
      peerTls: undefined,
      heartbeatMs,
      electionMs,
      snapshotCount,
      walSegmentBytes,
      quotaBytes,
      strictReconfig,
      autoPromote,
      clock,
      random: seededRandom(this.#seed * 1009 + this.#lifeCount),
      disk: this.disk.as(run),
      log: silentLogger,
      ...(fragmentBytesMax !== undefined && { tuning: { fragmentBytesMax } }),
      fatal: (msg, error) => {
        if (run.isAlive) this.#events.onFatal(this, msg, error);
      },
      makePeers: (options) => this.#network.transportOf(run, options),
      join: makeJoin({
        isNew: this.isFounding,
        cluster,
        call: this.#network.callsOf(run),
        clock,
        log: silentLogger,
        onFresh: () => peerListener.isFresh(cluster.id),
        hasAsked: (raftId) => peerListener.hasAsked(raftId),
        onRemoved,
      }),
      onRemoved,
    });
    if (run.isAlive) this.#serve(member, peerListener);
    return {
      member,
      kv: kvService(member),
      lease: leaseService(member),
      maintenance: maintenanceService(member),
      cluster: clusterService(member),
      snapshot: snapshotService(member),
      auth: authService(member),
    };
  }

  #serve(member: Member, peerListener: PeerListener): void {
    const { renew, askTimeToLive } = leaseService(member);
    const service = member.peerServiceOptions({
      leaseRenew: renew,
      leaseTimeToLive: askTimeToLive,
      hashKv: snapshotService(member).hashKv,
    });
    this.#service = service;
    service.onStreams((raftId) => this.#ignoredStreams.set(raftId, this.#network.streamCount));
    peerListener.open(service);
  }

  #leave(run: ProcessRun): void {
    if (!run.isAlive || this.isOut) return;
    this.isOut = true;
    this.crash('none-lost');
    this.#events.onLeft(this);
  }
}

function urlOf(name: string): string {
  return `http://${name}:2380`;
}
