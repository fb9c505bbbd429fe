import type { Random } from '@kubelab/component-base';
import type { MemberRecord } from '@kubelab/etcd-lite';
import { isRefusal } from './clients/call.ts';
import type { SimNode } from './world/sim-node.ts';
import type { Timeline } from './world/timeline.ts';

export interface OperatorWorld {
  readonly timeline: Timeline;
  readonly random: Random;
  /** All machines, whether they belong to the cluster or not. */
  readonly nodes: readonly SimNode[];
  /** True if the cluster began with a single member. */
  readonly isAlone: boolean;
  readonly onAct: (node: SimNode | undefined, note: string) => void;
}

/** A membership change whose request got no response may still take effect for this long. */
const UNKNOWN_FOR_MS = 8000;
const RETRY_MS = 200;
const VOTERS_MIN = 2;

/**
 * Simulates a careful administrator who adds, promotes, removes and replaces etcd members. It makes one
 * change at a time, and only if the members with intact data will still form a quorum.
 */
export class Operator {
  readonly #world: OperatorWorld;
  /** An earlier membership change may still be in progress until this time. */
  #busyUntilMs = 0;
  /**
   * True once a member has moved to another address, which makes the addresses in the original flags
   * outdated.
   */
  #hasMoved = false;
  #moveCount = 0;
  #known: readonly MemberRecord[] = [];

  constructor(world: OperatorWorld) {
    this.#world = world;
  }

  /** Returns the cluster's member list, as seen by the running member with the highest applied index. */
  members(): readonly MemberRecord[] {
    const running = this.#world.nodes.flatMap((node) => node.running ?? []);
    const furthest = running.toSorted((a, b) => b.member.applied - a.member.applied)[0];
    if (furthest !== undefined) this.#known = furthest.member.clusterView.members.all();
    return this.#known;
  }

  /** Returns the machines that belong to the cluster. */
  machines(): SimNode[] {
    const urls = new Set(this.members().flatMap(({ peerUrls }) => peerUrls));
    return this.#world.nodes.filter((node) => node.urls.some((url) => urls.has(url)));
  }

  /**
   * Whether the cluster can afford to lose this machine's data: the other members with intact data must still
   * form a quorum.
   */
  canLose(machine: SimNode): boolean {
    // All members must agree on the member list. Otherwise, wiping this machine could erase the only record
    // that a membership change has completed.
    if (this.#isBusy() || !this.#isAgreed()) return false;
    const { whole, voters } = this.#voters();
    const left = whole.filter((node) => node !== machine);
    return voters.length > 2 && 2 * left.length > voters.length && whole.length === voters.length;
  }

  /** Reports whether all voters are running and agree on the member list. */
  #isAgreed(): boolean {
    const { whole } = this.#voters();
    const views = whole.map(({ running }) =>
      running?.member.clusterView.members
        .all()
        .map(({ raftId, isLearner }) => `${raftId} ${isLearner}`)
        .join(),
    );
    return new Set(views).size === 1 && views[0] !== undefined;
  }

  /** Reports whether the voters with intact data form a quorum. */
  hasQuorum(): boolean {
    const { whole, voters } = this.#voters();
    return 2 * whole.length > voters.length;
  }

  /**
   * Wipes a machine's disk and restarts the machine, either with its original flags or with the flags for
   * joining an existing cluster.
   */
  wipe(machine: SimNode): void {
    machine.wipe();
    // Choose at random between the join flags and the member's original flags, unless the original flags are
    // outdated. They are outdated if an address has changed, or if the cluster began with a single member,
    // whose flags list no other members.
    if (this.#world.isAlone || this.#hasMoved || this.#world.random.float() < 0.5)
      this.#joinRequests(machine);
    this.#rejoin(machine);
  }

  grow(): void {
    const { random, nodes, onAct } = this.#world;
    const machine = nodes.find((node) => node.isOut && !node.isUp);
    const { whole, voters } = this.#voters();
    if (machine === undefined || this.#isBusy() || 2 * whole.length <= voters.length + 1) return;
    const isLearner = random.float() < 0.7;
    const autoPromote = isLearner && random.float() < 0.5;
    onAct(machine, `is added${isLearner ? ' as a learner' : ''}${autoPromote ? ', to be promoted' : ''}`);
    this.#change(({ cluster }) =>
      cluster.add({ peerURLs: [machine.url], isLearner, autoPromote, replaces: 0 }),
    );
    this.#join(machine);
  }

  /** Replaces a permanently lost machine with another one. */
  replace(crash: (node: SimNode) => void): void {
    const { random, nodes, onAct } = this.#world;
    const machine = nodes.find((node) => node.isOut && !node.isUp);
    const candidates = this.machines().filter((node) => this.canLose(node));
    const lost = candidates[random.int(candidates.length)];
    if (machine === undefined || lost === undefined) return;
    crash(lost);
    onAct(machine, `replaces ${lost.name}`);
    lost.isOut = true;
    lost.wipe();
    const replaces = Number.parseInt(lost.id, 16);
    this.#change(({ cluster }) =>
      cluster.add({ peerURLs: [machine.url], isLearner: true, autoPromote: true, replaces }),
    );
    this.#join(machine);
  }

  shrink(): void {
    const { random, onAct } = this.#world;
    const members = this.members();
    const { whole, voters } = this.#voters();
    const chosen = members[random.int(members.length)];
    if (chosen === undefined || this.#isBusy()) return;
    const machine = this.#machineOf(chosen);
    const left = whole.filter((node) => node !== machine).length;
    const isSafe = voters.length > VOTERS_MIN && 2 * left > voters.length - 1;
    if (!chosen.isLearner && !isSafe) return;
    onAct(machine, 'is removed');
    this.#change(({ cluster }) => cluster.remove({ ID: Number.parseInt(chosen.raftId, 16) }));
  }

  /**
   * Moves a machine to a new peer address. Both addresses work while the change is pending. If it is
   * accepted, the machine restarts with only the new address. If it is rejected, only the old one remains. If
   * the outcome stays unknown, the machine keeps both.
   */
  move(restart: (node: SimNode) => void): void {
    const { random, onAct } = this.#world;
    const { whole, voters } = this.#voters();
    const machine = whole[random.int(whole.length)];
    const chosen = this.members().find(({ raftId }) => raftId === machine?.id);
    // Only change a member's peer URL if no voter has lost its data. A member without data rejoins through
    // the URLs in its flags, and the change would make those URLs outdated.
    if (machine === undefined || chosen === undefined || this.#isBusy() || whole.length < voters.length)
      return;
    const before = machine.urls;
    const next = `http://${machine.name}:${2381 + this.#moveCount++}`;
    machine.urls = [...before, next];
    this.#hasMoved = true;
    onAct(machine, `moves to ${next}`);
    const ID = Number.parseInt(chosen.raftId, 16);
    this.#change(
      ({ cluster }) => cluster.update({ ID, peerURLs: [next] }),
      (isDone) => {
        machine.urls = isDone ? [next] : before;
        if (!isDone) return;
        if (random.float() < 0.5) this.#joinRequests(machine);
        restart(machine);
      },
    );
  }

  promote(): void {
    const { random, onAct } = this.#world;
    const learners = this.members().filter(({ isLearner }) => isLearner);
    const chosen = learners[random.int(learners.length)];
    if (chosen === undefined || this.#isBusy()) return;
    onAct(this.#machineOf(chosen), 'is promoted');
    this.#change(({ cluster }) => cluster.promote({ ID: Number.parseInt(chosen.raftId, 16) }));
  }

  /**
   * Repairs the cluster after faults: damaged machines are wiped and restarted, and learners are promoted.
   */
  tend(): void {
    this.#busyUntilMs = 0;
    const retired = this.#world.nodes.find((node) => node.isRetired && !node.isOut);
    if (retired !== undefined && this.hasQuorum()) this.wipe(retired);
    this.promote();
  }

  #isBusy(): boolean {
    return this.#world.timeline.nowMs < this.#busyUntilMs;
  }

  #machineOf({ peerUrls }: MemberRecord): SimNode | undefined {
    return this.#world.nodes.find(({ urls }) => urls.some((url) => peerUrls.includes(url)));
  }

  #voters(): { readonly voters: readonly MemberRecord[]; readonly whole: readonly SimNode[] } {
    const voters = this.members().filter(({ isLearner }) => !isLearner);
    const whole = voters.flatMap((voter) => {
      const machine = this.#machineOf(voter);
      const isWhole = machine?.hasData === true && !machine.isOut && !machine.isDamaged;
      return isWhole && machine.id === voter.raftId ? [machine] : [];
    });
    return { voters, whole };
  }

  /**
   * Sends a membership change to a random running voter. If no response arrives, `onAnswer` is not called,
   * and the outcome counts as unknown for `UNKNOWN_FOR_MS`.
   */
  #change(
    ask: (running: NonNullable<SimNode['running']>) => Promise<unknown>,
    onAnswer: (isDone: boolean) => void = () => undefined,
  ): void {
    const { timeline, random, nodes, onAct } = this.#world;
    const able = nodes.filter(({ running }) => running?.member.clusterView.isLearner === false);
    const node = able[random.int(able.length)];
    if (node === undefined) return onAnswer(false);
    const since = timeline.nowMs + UNKNOWN_FOR_MS;
    this.#busyUntilMs = since;
    const answered = (note: string, outcome: 'done' | 'refused' | 'unknown'): void => {
      timeline.at(0.3, undefined, { event: 'operator', note }, () => {
        onAct(node, `answers the operator: ${note}`);
        if (outcome === 'unknown' || this.#busyUntilMs !== since) return;
        this.#busyUntilMs = 0;
        onAnswer(outcome === 'done');
      });
    };
    timeline.at(0.3, node.run, { event: 'operator', note: 'asks' }, () => {
      if (node.running === undefined) return answered('not up', 'refused');
      ask(node.running).then(
        () => answered('done', 'done'),
        (err: unknown) => {
          const outcome = isRefusal(err) ? 'refused' : 'unknown';
          answered(err instanceof Error ? err.message : String(err), outcome);
        },
      );
    });
  }

  /**
   * Starts a machine with the join flags, after a request to add its member has succeeded or may have
   * succeeded.
   */
  #join(machine: SimNode): void {
    machine.wipe();
    machine.urls = [machine.url];
    this.#joinRequests(machine);
    machine.isOut = false;
    this.#rejoin(machine);
  }

  #rejoin(machine: SimNode): void {
    this.startAfter(machine, RETRY_MS * this.#world.random.float());
  }

  startAfter(machine: SimNode, delayMs: number): void {
    const { timeline } = this.#world;
    timeline.at(delayMs, undefined, { event: 'restart', note: machine.name }, () => this.start(machine));
  }

  /** Starts a machine, unless it is already running or must stay down. */
  start(machine: SimNode): void {
    if (machine.isUp || machine.isOut || machine.isRetired) return;
    if (!machine.hasData && (this.#hasMoved || !machine.isFounding)) this.#joinRequests(machine);
    machine.start();
  }

  /** Sets the machine's join flags, which list the current members and the machine itself. */
  #joinRequests(machine: SimNode): void {
    const cluster = this.members().flatMap((member) => {
      const { name = member.raftId } = this.#machineOf(member) ?? {};
      return member.peerUrls.map((url) => `${name}=${url}`);
    });
    const isNamed = cluster.some((part) => part.startsWith(`${machine.name}=`));
    machine.joins(isNamed ? cluster : [...cluster, `${machine.name}=${machine.url}`]);
  }
}
