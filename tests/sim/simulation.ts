import { type Random, seededRandom } from '@kubelab/component-base';
import { checkLeaseEnds, LeasePromises } from './checks/leases.ts';
import { Observed } from './checks/observed.ts';
import { RaftSafety } from './checks/raft-safety.ts';
import { Revisions } from './checks/revisions.ts';
import { stateHash } from './checks/same-state.ts';
import { checkByRevision } from './checks/serial-order.ts';
import { require, Violation } from './checks/violation.ts';
import { checkKeys } from './checks/wgl.ts';
import { KvClient } from './clients/kv-client.ts';
import type { Operation, Shared } from './clients/operation.ts';
import { WatchClient } from './clients/watch-client.ts';
import { Nemesis } from './nemesis.ts';
import { Operator } from './operator.ts';
import { isDiskError, type SimulationOptions, type SimulationResult, textOf } from './result.ts';
import { type Settings, settingsOf } from './settings.ts';
import { Trace } from './trace.ts';
import { guardGlobals } from './world/guard.ts';
import { SimNetwork } from './world/sim-network.ts';
import { SimNode } from './world/sim-node.ts';
import { type Happening, Timeline } from './world/timeline.ts';

/**
 * The time limit for the cluster to recover after the faults stop, counted in election timeouts. It leaves
 * time for elections, disk reads, lease expiry and snapshots.
 */
const HEALING_ELECTIONS_MAX = 20;
const RESTART_MS = 500;
const EVENTS_AFTER_MAX = 60_000;
const HASH_EVENTS_MAX = 10_000;
const TEND_MS = 300;
/** The longest time that a joining member may wait for a response. */
const JOIN_MS = 12_000;
/** Number of machines that are not members at first. */
const SPARE_COUNT = 2;

export type { SimulationOptions, SimulationResult } from './result.ts';

/**
 * Runs the simulation for one seed. It injects faults during `eventCount` events, heals the cluster, and then
 * runs the final checks. Throws `Violation` if a check fails.
 */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const simulation = new Simulation(options);
  using _guard = guardGlobals(simulation.timeline, (reason) => simulation.unhandled(reason));
  return await simulation.run();
}

class Simulation {
  readonly timeline = new Timeline();
  readonly #options: SimulationOptions;
  readonly #random: Random;
  readonly #settings: Settings;
  readonly #trace: Trace;
  readonly #nodes: SimNode[];
  readonly #raft = new RaftSafety((id) => this.#names.get(id) ?? id);
  /** Raft id → machine. */
  readonly #names = new Map<string, string>();
  readonly #revisions = new Revisions();
  readonly #leases = new LeasePromises();
  readonly #observed = new Observed(this.#revisions, (change) =>
    this.#leases.applied(change, this.timeline.nowMs),
  );
  readonly #operations: Operation[] = [];
  readonly #shared: Shared = { leases: [], revision: 1, compactedMax: 0 };
  readonly #clients: KvClient[];
  readonly #watches: WatchClient[];
  readonly #operator: Operator;
  readonly #network: SimNetwork;
  readonly #nemesis: Nemesis;
  #isHealing = false;
  #isLost = false;
  #failure: unknown;

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.#trace = new Trace(options.onLine);
    this.#random = seededRandom(options.seed);
    const random = this.#random;
    this.#settings = settingsOf(random);
    const { timeline } = this;
    const settings = this.#settings;
    this.#say('', 'settings', JSON.stringify(settings));
    const network = new SimNetwork({
      timeline,
      random,
      at: (url) => this.#nodes.find(({ urls }) => urls.includes(url)),
      onSent: (message) => this.#raft.sent(message),
    });
    this.#network = network;
    const world = { timeline, network, events: this.#nodeEvents() };
    this.#nodes = Array.from(
      { length: settings.nodeCount + SPARE_COUNT },
      (_, i) => new SimNode(`n${i + 1}`, options.seed * 31 + i, world, settings),
    );
    const nodes = this.#nodes;
    for (const node of nodes.slice(settings.nodeCount)) node.isOut = true;
    for (const node of nodes) {
      this.#names.set(node.id, node.name);
      if (!node.isOut) node.start();
    }
    this.#operator = new Operator({
      timeline,
      random,
      nodes,
      isAlone: settings.nodeCount === 1,
      onAct: (node, note) => this.#say(node?.name ?? '', 'OPERATOR', note),
    });
    this.#nemesis = new Nemesis({
      timeline,
      random,
      settings,
      nodes,
      network,
      operator: this.#operator,
      onHidden: (node) => this.#disconnected(node),
      onFault: (node, note) => this.#say(node?.name ?? '', 'FAULT', note),
      onCrashed: (node) => this.#crashed(node),
    });
    const clientWorld = this.#clientWorld();
    this.#clients = Array.from({ length: settings.clientCount }, (_, i) => new KvClient(i + 1, clientWorld));
    const watchWorld = {
      ...clientWorld,
      revisions: this.#revisions,
      compactedMax: () => this.#shared.compactedMax,
    };
    this.#watches = Array.from(
      { length: settings.watchCount },
      (_, i) => new WatchClient(`w${i + 1}`, watchWorld),
    );
    this.#changeWatches();
  }

  /**
   * Called for an unhandled promise rejection. A disk error crashes the simulated node, as it would crash a
   * Node.js process. Any other rejection fails the simulation.
   */
  unhandled(reason: unknown): void {
    const node = this.#nodes.find(({ run }) => run === this.timeline.current);
    if (node !== undefined && isDiskError(reason)) this.#nemesis.crash(node, `gave up: ${textOf(reason)}`);
    else this.#fail(reason);
  }

  #fail(reason: unknown): void {
    this.#failure ??= reason;
  }

  async run(): Promise<SimulationResult> {
    for (let i = 0; i < this.#options.eventCount;) if (await this.#step()) i++;
    await this.#heal();
    const keysSearched = this.#accounts();
    const watchEventCount = this.#watches.reduce((sum, { eventCount }) => sum + eventCount, 0);
    return {
      seed: this.#options.seed,
      digest: this.#trace.digest(),
      eventCount: this.#trace.lineCount,
      simulatedMs: Math.round(this.timeline.nowMs),
      revision: this.#revisions.last,
      operationCount: this.#operations.length,
      answeredCount: this.#operations.filter(({ outcome }) => outcome === 'ok').length,
      watchEventCount,
      leaderCount: this.#raft.leaderCount,
      keysSearched,
      isLost: this.#isLost,
    };
  }

  /** Runs one event and the checks after it. Returns false if no event was left. */
  async #step(): Promise<boolean> {
    const happening = await this.timeline.next();
    if (happening === undefined) return false;
    const node = this.#nodes.find(({ name }) => name === happening.node);
    this.#write(happening, node);
    if (node?.running !== undefined) {
      this.#raft.check(node.running.member.raft);
      this.#observed.look(node.name, node.running);
    }
    if (this.#failure !== undefined) throw this.#failure;
    return true;
  }

  /**
   * Liveness: without faults, all members soon agree, all requests are answered, and all watches are
   * complete.
   */
  async #heal(): Promise<void> {
    this.#say('', 'HEAL', '');
    this.#isHealing = true;
    this.#nemesis.heal();
    const { electionMs } = this.#settings;
    const joinMs = this.#nodes.some(({ isOut, hasData }) => !isOut && !hasData) ? JOIN_MS : 0;
    const patienceMs = PATIENCE_MS + joinMs;
    const untilMs = this.timeline.nowMs + RESTART_MS + HEALING_ELECTIONS_MAX * electionMs + patienceMs;
    let probes: Operation[] | undefined;
    let tendMs = this.timeline.nowMs;
    for (let i = 0; i < EVENTS_AFTER_MAX; i++) {
      await this.#step();
      if (this.timeline.nowMs > tendMs) {
        tendMs = this.timeline.nowMs + TEND_MS;
        this.#operator.tend();
        this.#makeRoom();
      }
      const members = this.#operator.machines().filter(({ isOut }) => !isOut);
      const isSettled = this.#isAgreed(members);
      if (probes === undefined && isSettled)
        probes = members.map((node) => this.#clients[0]?.probe(node)).filter((probe) => probe !== undefined);
      const isAnswered = this.#operations.every(({ outcome }) => outcome !== 'pending');
      if (
        probes !== undefined &&
        isAnswered &&
        isSettled &&
        this.#watches.every((watch) => watch.isCurrent())
      ) {
        if (probes.every(({ outcome }) => outcome === 'ok')) return await this.#compareStates(members);
        // A probe failed, which can happen if a member was about to stop or leave. Send the probes again.
        probes = undefined;
      }
      if (this.timeline.nowMs > untilMs) break;
    }
    if (!this.#operator.hasQuorum()) {
      this.#say('', 'LOST', 'no quorum has its data');
      this.#isLost = true;
      return;
    }
    const states = this.#operator
      .machines()
      .map(({ name, running }) => `${name} ${running === undefined ? 'down' : running.member.applied}`);
    const waiting = this.#operations.filter(({ outcome }) => outcome === 'pending').length;
    const behind = this.#watches.filter((watch) => !watch.isCurrent()).map(({ name }) => name);
    throw new Violation(
      'liveness',
      `${states.join(', ')}; ${waiting} unanswered requests; lagging watches: ${behind.join(' ')}`,
    );
  }

  /** Frees space in a full store and disarms its alarm. */
  #makeRoom(): void {
    const nodes = this.#operator.machines();
    const full = nodes.find(
      ({ serving }) => serving !== undefined && serving.member.machine.state.alarms.size > 0,
    );
    const [client] = this.#clients;
    if (full === undefined || client === undefined) return;
    const { revision } = this.#shared;
    this.#shared.compactedMax = Math.max(this.#shared.compactedMax, revision);
    client.ask(full, { type: 'delete', key: 'k0', end: 'z' });
    client.ask(full, { type: 'compact', revision });
    client.ask(full, { type: 'disarm' });
  }

  #isAgreed(members: readonly SimNode[]): boolean {
    const [first, ...others] = members.map(({ serving }) => serving);
    const { applied } = first?.member ?? {};
    return (
      applied !== undefined &&
      applied >= this.#raft.committedIndex &&
      members.some(({ running }) => running?.member.leadership.isLeader === true) &&
      others.every((running) => running?.member.applied === applied) &&
      first?.member.machine.state.alarms.size === 0 &&
      members.every(({ running }) => running?.member.raft.status().leadTransferee === undefined) &&
      members.every(({ running }) => running?.member.clusterView.isLearner === false)
    );
  }

  async #compareStates(members: readonly SimNode[]): Promise<void> {
    const hashes: string[] = [];
    for (const { name, running, run } of members) {
      if (running === undefined) continue;
      const state = stateHash(running);
      this.timeline.at(0, run, { event: 'hash-kv' }, () => {
        running.snapshot.hashKv({ revision: 0 }).then(
          ({ hash }) => hashes.push(`${name} ${state}/${hash}`),
          (error: unknown) => this.#fail(error),
        );
      });
    }
    for (let i = 0; i < HASH_EVENTS_MAX && hashes.length < members.length; i++) await this.#step();
    const isSame = new Set(hashes.map((hash) => hash.split(' ')[1])).size === 1;
    require(isSame && hashes.length === members.length, 'same-state', () => hashes.join(', '));
  }

  /**
   * Checks that the responses that the clients received are consistent with each other. Returns the number of
   * keys whose history could be checked for linearizability.
   */
  #accounts(): number {
    for (const operation of this.#operations)
      if (operation.outcome === 'pending') operation.outcome = 'unknown';
    checkByRevision(this.#operations, this.#revisions);
    checkLeaseEnds(this.#operations, this.#revisions);
    return checkKeys(this.#operations);
  }

  #disconnected(node: SimNode): void {
    for (const watch of this.#watches) watch.nodeCrashed(node);
  }

  #crashed(node: SimNode): void {
    this.#disconnected(node);
    // Usually, the other members notice the crash immediately, because their connections break.
    for (const other of this.#nodes) {
      if (other === node || this.#random.float() < 0.4) continue;
      this.timeline.at(1 + this.#random.float(), other.run, { event: 'peer-gone', note: node.name }, () =>
        other.peerDisconnected(node.id),
      );
    }
  }

  #nodeEvents(): ConstructorParameters<typeof SimNode>[2]['events'] {
    return {
      onStarted: (node) => {
        this.#names.set(node.id, node.name);
        this.#say(node.name, 'started', `as ${node.id}`);
      },
      onLeft: (node) => {
        this.#say(node.name, 'left', '');
        this.#crashed(node);
      },
      onFatal: (node, msg, error) => {
        if (error instanceof Violation) return this.#fail(error);
        if (msg.includes('an earlier incarnation')) return this.#retire(node, error);
        if (!isDiskError(error))
          return this.#fail(new Violation('fatal', `${node.name}: ${msg}: ${textOf(error)}`));
        this.#nemesis.crash(node, `gave up, ${msg}: ${textOf(error)}`);
      },
      onStartFailed: (node, error) => {
        if (isDiskError(error)) return this.#nemesis.crash(node, `start failed: ${textOf(error)}`);
        // Retire a damaged machine even if it had not finished joining the cluster, because the startup error
        // says to empty its disk.
        if (node.isDamaged) return this.#retire(node, error);
        if (!node.hasData) return this.#nemesis.crash(node, `is not admitted: ${textOf(error)}`);
        this.#fail(new Violation('start', `${node.name} does not start: ${textOf(error)}`));
      },
    };
  }

  /** Retires a machine, so that it can only restart with an empty disk. */
  #retire(node: SimNode, error: unknown): void {
    node.isRetired = true;
    node.isDamaged = true;
    node.crash('none-lost');
    this.#say(node.name, 'retired', textOf(error));
    this.#crashed(node);
  }

  #clientWorld(): ConstructorParameters<typeof KvClient>[1] {
    return {
      timeline: this.timeline,
      random: this.#random,
      nodes: this.#nodes,
      network: this.#network.behaviour,
      lossRate: this.#settings.clientLossRate,
      operations: this.#operations,
      shared: this.#shared,
      richShare: this.#settings.richShare,
      onAsk: (operation) => this.#leases.asked(operation),
      onAnswer: (operation) => this.#leases.answered(operation, this.timeline.nowMs),
      isOver: () => this.#isHealing,
    };
  }

  /** Makes watches switch members and request progress at random times. */
  #changeWatches(): void {
    this.timeline.at(200 * this.#random.float(), undefined, { event: 'watch-whim' }, () => {
      if (this.#isHealing) return;
      const watch = this.#watches[this.#random.int(this.#watches.length)];
      const dice = this.#random.float();
      if (dice < 0.25) watch?.switch();
      else if (dice < 0.5) watch?.cancelOne();
      else watch?.requestProgress();
      this.#changeWatches();
    });
  }

  #write(happening: Happening, node: SimNode | undefined): void {
    const status = node?.running?.member.raft.status();
    this.#trace.add({
      timeMs: this.timeline.nowMs,
      role: status?.role ?? '',
      term: status?.term ?? 0,
      commit: status?.commit ?? 0,
      ...happening,
    });
  }

  #say(node: string, event: string, note: string): void {
    this.#trace.add({ timeMs: this.timeline.nowMs, node, event, role: '', term: 0, commit: 0, note });
  }
}

const PATIENCE_MS = 3000;
