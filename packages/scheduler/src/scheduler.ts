/**
 * The scheduler: takes the highest-priority pending pod, chooses a node, "assumes" the pod (reserves its resources on that node), and
 * binds it. The choice is synchronous, while bindings run in the background.
 * Reads: pods, nodes and the other objects that the scheduling rules need (from caches).
 * Writes: pods/binding, pods/status (PodScheduled, nominatedNodeName), events.
 * Invariants
 *   SCHED-1  an assumed pod fits its node, which is checked again when it is assumed (K5: never
 *            over-committed)
 *   SCHED-3  resources stay reserved until the binding is seen or known to have failed
 *   SCHED-4  only pods whose schedulerName is one of ours are touched
 */
import { isTerminating, Pod, PodGroup } from '@kubelab/api';
import type { PlacementTable } from '@kubelab/api/placement';
import type { Cause } from '@kubelab/api/trace';
import {
  type ControllerDeps,
  currentCauses,
  type Informer,
  type Lister,
  Origin,
  resourcePath,
} from '@kubelab/client';
import {
  assert,
  errorMessage,
  isInternalError,
  reportInternalError,
  type Timer,
} from '@kubelab/component-base';
import { rememberingResults } from './core/alike-pods.ts';
import { AssumedWrites } from './core/assumed-writes.ts';
import { SchedulerCache } from './core/cache.ts';
import { fitMessage } from './core/fit-message.ts';
import type {
  BindPlugin,
  ClusterEvent,
  ClusterObjects,
  ClusterView,
  PreBindPlugin,
  Profile,
} from './core/framework.ts';
import { Nominator } from './core/nominations.ts';
import { GANG, gangStateOf, groupKeyOf } from './core/gang.ts';
import type { NodeInfo } from './core/node-info.ts';
import type { AnyPod, PodInfo } from './core/pod-info.ts';
import { placeGang } from './core/place-gang.ts';
import { type NoPreemption, planPreemption } from './core/preemption.ts';
import { type QueuedPod, SchedulingQueue } from './core/queue.ts';
import {
  type Diagnosis,
  findFeasible,
  runFilters,
  pickBest,
  prepareFilters,
  scoreByRule,
  totalsOf,
} from './core/select-node.ts';
import { type Comparison, DecisionLog, placed } from './decisions/decision-log.ts';
import { explainDecision } from './decisions/explain.ts';
import { obstacleOf, whyUntried } from './decisions/obstacles.ts';
import { hasRoom } from './filters/node-resources-fit.ts';
import { PARTS } from './optional/parts.ts';
import { DEFAULT_SCHEDULER_NAME } from './profile.ts';
import { askExtenders, type Extender } from './shell/extender.ts';
import { defaultBinder } from './shell/bind.ts';
import { volumePreBind } from './shell/bind-volumes.ts';
import { clusterObjects } from './shell/cluster-objects.ts';
import { type EventDetails, watchCluster } from './shell/events.ts';
import { patchPodStatus } from './shell/pod-status.ts';
import { evictVictims } from './shell/preempt.ts';
import type { AttemptResult, SchedulerMetrics } from './shell/prometheus-metrics.ts';
import { reportFailure } from './shell/report-failure.ts';

export type SchedulerDeps = ControllerDeps;

export interface SchedulerOptions {
  readonly profiles: readonly Profile[];
  readonly backoffFirstMs?: number | undefined;
  readonly backoffMaxMs?: number | undefined;
  readonly binder?: BindPlugin;
  readonly extenders?: readonly Extender[];
  readonly metrics?: SchedulerMetrics | undefined;
  /** Whether the pods of a PodGroup with a gang policy are placed together or not at all. */
  readonly isGangScheduling?: boolean;
  /** Whether taints from DeviceTaintRules apply to devices, in addition to the taints that drivers set. */
  readonly hasDeviceTaintRules?: boolean;
  /** Whether DRA drivers can provide extended resources. Default: true. */
  readonly hasExtendedDevices?: boolean;
}

const BACKOFF_FIRST_MS = 1_000;
const BACKOFF_MAX_MS = 10_000;

export class Scheduler {
  readonly #deps: SchedulerDeps;
  readonly #profiles: ReadonlyMap<string, Profile>;
  readonly #cache = new SchedulerCache();
  readonly #queue: SchedulingQueue;
  readonly #nominator = new Nominator();
  readonly #objects: ClusterObjects;
  readonly #pods: Lister<Pod>;
  readonly #preBinds: readonly PreBindPlugin[];
  readonly #binder: BindPlugin;
  readonly #extenders: readonly Extender[];
  readonly #metrics: SchedulerMetrics | undefined;
  readonly #groups: Informer<PodGroup> | undefined;
  /** Number of changes in the cluster since the start. */
  #changeCount = 0;
  /** Index at which the search for the next pod's node begins. */
  #nextNode = 0;
  #wakeUp: (() => void) | undefined;
  /** The recent scheduling decisions, which `explain` uses. */
  readonly #decisions = new DecisionLog();
  /** Assumed pods whose volumes and devices are being prepared. */
  readonly #preparing = new Set<string>();
  /**
   * For tracing: `#causes` maps each version of a pending pod to the writes that caused it, and `#attemptMs` is when the current scheduling
   * attempt started.
   */
  readonly #causes = new WeakMap<AnyPod, readonly Cause[]>();
  #attemptMs = 0;
  /** The start of the current attempt on the monotonic clock, for metrics. */
  #startMs = 0;
  /** The pods that the current scheduling attempt has taken from the queue. They are requeued if it throws. */
  #inCycle: readonly QueuedPod[] = [];

  /**
   * Create the scheduler before starting the informers, because the constructor registers handlers with them. No pod is scheduled until
   * `run` is called.
   */
  constructor(deps: SchedulerDeps, options: SchedulerOptions) {
    const { client, informers, clock } = deps;
    this.#deps = deps;
    this.#profiles = new Map(
      options.profiles.map((profile) => [profile.schedulerName, rememberingResults(profile)]),
    );
    const wakes = new Map(
      options.profiles.flatMap(({ filters }) => filters.map(({ name, wakesOn }) => [name, wakesOn])),
    );
    this.#queue = new SchedulingQueue({
      backoffFirstMs: options.backoffFirstMs ?? BACKOFF_FIRST_MS,
      backoffMaxMs: options.backoffMaxMs ?? BACKOFF_MAX_MS,
      // The scheduler cannot know what would change an extender's response, so any event requeues the pods that an extender rejected.
      wakesOn: (plugin) => wakes.get(plugin),
      onActive: (queued) => options.metrics?.activated?.(queued),
    });
    const wake = () => {
      this.#changeCount++;
      this.#wakeUp?.();
    };
    const happened = (event: ClusterEvent, details: EventDetails = {}) => {
      this.#queue.moveOn(event, clock.monotonic(), (plugin, pod) => this.#mayAccept(plugin, pod, details));
      wake();
    };
    const parts = PARTS.map((part) => part.start(deps, happened, options));
    const assumed = new AssumedWrites();
    this.#objects = parts.reduce(
      (all, { objects }) => ({ ...all, ...objects }),
      clusterObjects(informers, assumed),
    );
    // Run the PreBind plugins of optional features before the one for volumes, because devices must be reserved before the first `await`.
    this.#preBinds = [
      ...parts.flatMap(({ preBind }) => preBind ?? []),
      volumePreBind(deps, this.#objects, assumed),
    ];
    this.#binder = options.binder ?? defaultBinder(client, clock);
    this.#extenders = options.extenders ?? [];
    this.#metrics = options.metrics;
    this.#metrics?.watchQueue(this.#queue);
    this.#groups = options.isGangScheduling === true ? informers.of(PodGroup) : undefined;
    const groupChanged = () => happened('PodGroup');
    this.#groups?.addHandler({ onAdd: groupChanged, onUpdate: groupChanged });
    this.#pods = watchCluster(informers, {
      cache: this.#cache,
      queue: this.#queue,
      nominator: this.#nominator,
      isOurs: (name) => this.#profiles.has(name || DEFAULT_SCHEDULER_NAME),
      nowMs: () => clock.monotonic(),
      happened,
      wake,
      onWaiting: (pod) => this.#causes.set(pod, currentCauses()),
    });
    this.#metrics?.watchPods?.(this.#pods);
  }

  /**
   * Builds a pod's placement table. For a scheduled pod, it shows how the node was chosen. For a pending pod, it shows each plugin's
   * current verdict for each node.
   */
  explain(key: string): PlacementTable | undefined {
    const pod = this.#pods.get(key);
    const waiting = pod?.spec.nodeName ? undefined : pod;
    const untried = waiting && whyUntried(waiting, this.#profileOf(waiting) !== undefined);
    if (waiting !== undefined && untried !== undefined)
      return {
        pod: key,
        time: waiting.metadata.creationTimestamp,
        isUntried: true,
        nodes: [],
        advice: [untried],
      };
    const decision = this.#decisions.get(key);
    const profile = decision && this.#profileOf(decision.info.pod);
    if (decision === undefined || profile === undefined) return undefined;
    // The decision may be about an earlier pod with this name.
    if (pod !== undefined && pod.metadata.uid !== decision.info.pod.metadata.uid) return undefined;
    const table = explainDecision(decision, profile, this.#cluster());
    if (waiting === undefined || table.node === undefined || !this.#preparing.has(key)) return table;
    const advice = `${table.node} is chosen. The pod waits until its volumes and devices are ready there.`;
    return { ...table, node: undefined, advice: [advice] };
  }

  #profileOf({ spec }: AnyPod): Profile | undefined {
    return this.#profiles.get(spec.schedulerName || DEFAULT_SCHEDULER_NAME);
  }

  #cluster(): ClusterView {
    const hasPodsWithAffinity = () => this.#cache.hasPodsWithAffinity();
    return { nodes: this.#cache.nodes(), objects: this.#objects, hasPodsWithAffinity };
  }

  /** Schedules until `signal` is aborted. The caches must be synced. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const queued = this.#queue.pop(this.#deps.clock.monotonic());
      if (queued === undefined) {
        await this.#waitForWake(signal);
        continue;
      }
      this.#attemptMs = this.#deps.clock.now();
      this.#startMs = this.#deps.clock.monotonic();
      this.#inCycle = [queued];
      try {
        await this.#originOf(queued.info.pod).run(() => this.#scheduleOne(queued, signal));
      } catch (error) {
        reportInternalError(this.#deps.log, 'scheduling', error, { key: queued.info.key });
        for (const taken of this.#inCycle) this.#retry(taken, errorMessage(error));
      }
      // Yield to the event loop, so that watch events and responses are processed before the next pod.
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  async #scheduleOne(queued: QueuedPod, signal: AbortSignal): Promise<void> {
    const { info } = queued;
    const profile = this.#profileOf(info.pod);
    assert(profile !== undefined, 'SCHED-4', info.key);
    if (isTerminating(info.pod)) return;
    const group = this.#groups === undefined ? undefined : groupKeyOf(info.pod);
    if (group !== undefined && this.#scheduleGang(queued, profile, group, signal)) return;
    const tell = (result: AttemptResult) => {
      const tookMs = this.#deps.clock.monotonic() - this.#startMs;
      this.#metrics?.decided?.(tookMs);
      // An attempt that has found a node ends with its binding.
      if (result !== 'scheduled') this.#metrics?.attempted(result, profile.schedulerName, tookMs);
    };
    const cluster = this.#cluster();
    const extenders = this.#extenders.filter((extender) => extender.isInterestedIn(info.pod));
    // An extender may reject the nominated node, so it needs the other nodes too.
    const prefersNominated = extenders.length === 0;
    const search = {
      cluster,
      nominations: this.#nominator.all(),
      firstIndex: this.#nextNode,
      prefersNominated,
    };
    const found = findFeasible(info, profile, search);
    if (cluster.nodes.length > 0) this.#nextNode = (this.#nextNode + found.examined) % cluster.nodes.length;
    if (found.diagnosis !== undefined) {
      tell(found.diagnosis.preFilter?.isError === true ? 'error' : 'unschedulable');
      this.#fail(queued, profile, found.diagnosis);
      return;
    }
    // Without extenders, scheduling is synchronous, so the cluster cannot change between choosing a node and placing the pod.
    if (extenders.length === 0) {
      const rules = scoreByRule(info, profile, cluster, found.feasible);
      const node = pickBest(found.feasible, totalsOf(rules, found.feasible.length), this.#deps.random);
      this.#remember(info, node, { refused: found.verdicts, nodes: found.feasible, rules });
      this.#place(queued, profile, node, signal);
      tell('scheduled');
      return;
    }
    try {
      const isPlaced = await this.#placeByExtenders(queued, profile, found.feasible, extenders, signal);
      tell(isPlaced ? 'scheduled' : 'unschedulable');
    } catch (error) {
      tell('error');
      if (isInternalError(error)) throw error;
      this.#retry(queued, errorMessage(error));
    }
  }

  #originOf(pod: AnyPod): Origin {
    return new Origin('scheduler', this.#causes.get(pod) ?? [], resourcePath(Pod, pod.metadata));
  }

  #remember(info: PodInfo, node: NodeInfo, comparison: Comparison): void {
    this.#decisions.record(placed(info, node.name, comparison, this.#deps.clock.now()));
  }

  /** Schedules all waiting pods of the group together. Returns false if the group needs no gang scheduling. */
  #scheduleGang(first: QueuedPod, profile: Profile, group: string, signal: AbortSignal): boolean {
    const { schedulerName } = first.info.pod.spec;
    const others = this.#queue.take(
      (pod) => groupKeyOf(pod) === group && pod.spec.schedulerName === schedulerName,
    );
    const members = [first, ...others];
    this.#inCycle = members;
    const state = gangStateOf(group, this.#groups ?? NO_GROUPS, members.length, this.#cache.nodes());
    if (state.is === 'no-gang') {
      for (const { info } of others) this.#queue.add(info.pod);
      return false;
    }
    // Disable preemption, so that no pod is evicted to make room for only part of a group.
    const alone = { ...profile, canPreempt: false };
    const nodeCount = this.#cache.nodes().length;
    const wait = (queued: QueuedPod, why: string) =>
      this.#fail(queued, alone, {
        nodeCount,
        verdicts: new Map(),
        preFilter: { plugin: GANG, reasons: [why] },
      });
    if (state.is === 'waiting') {
      for (const queued of members) wait(queued, state.why);
      return true;
    }
    const { placed, left } = placeGang(members, state.domains, profile, {
      cache: this.#cache,
      objects: this.#objects,
      nominator: this.#nominator,
      random: this.#deps.random,
    });
    const isEnough = placed.length >= state.missing;
    for (const { queued, node, comparison } of placed) {
      if (isEnough) {
        this.#remember(queued.info, node, comparison);
        this.#place(queued, profile, node, signal);
      } else wait(queued, `only ${placed.length} of ${state.missing} pods of the group "${group}" fit`);
    }
    for (const { queued, diagnosis } of left) this.#fail(queued, alone, diagnosis);
    return true;
  }

  #place(
    queued: QueuedPod,
    profile: Profile,
    node: NodeInfo,
    signal: AbortSignal,
    binder = this.#binder,
  ): void {
    const { info } = queued;
    assert(!hasFit(profile) || hasRoom(info, node), 'SCHED-1', `${info.key} on ${node.name}`);
    this.#cache.assume(info, node.name);
    this.#nominator.drop(info.key);
    const origin = this.#originOf(info.pod);
    origin.did({
      what: 'choice',
      detail: node.name,
      startMs: this.#attemptMs,
      endMs: this.#deps.clock.now(),
    });
    void origin.run(() => this.#bind(queued, node, signal, binder));
  }

  /** Calls all extenders, and then checks again whether the node still fits, because the cluster may have changed meanwhile. */
  async #placeByExtenders(
    queued: QueuedPod,
    profile: Profile,
    feasible: readonly NodeInfo[],
    extenders: readonly Extender[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { info } = queued;
    const cluster = this.#cluster();
    const changesBefore = this.#changeCount;
    const answer = await askExtenders(info.pod, feasible, extenders);
    const { nodes, verdicts } = answer;
    if (nodes.length === 0) {
      this.#fail(queued, profile, { nodeCount: cluster.nodes.length, verdicts });
      // The pod was out of the queue during the extender calls, so it missed any cluster events. If there were any, simulate a `NodeAdd`
      // event to retry it.
      if (this.#changeCount !== changesBefore) this.#queue.moveOn('NodeAdd', this.#deps.clock.monotonic());
      return false;
    }
    const totals = totalsOf(scoreByRule(info, profile, cluster, nodes), nodes.length);
    const scores = totals.map((total, index) => total + (answer.scores[index] ?? 0));
    const node = pickBest(nodes, scores, this.#deps.random);
    const filters = prepareFilters(info, profile, this.#cluster());
    if (!node.isKnown || !Array.isArray(filters) || runFilters(node, filters) !== undefined)
      throw new Error(`node ${node.name} changed while the extenders were being called`);
    this.#remember(info, node, {
      refused: verdicts,
      nodes,
      rules: [{ plugin: 'RulesAndExtenders', scores }],
    });
    // An extender may bind the pod in place of the scheduler.
    const binder = extenders.reduceRight((next, extender) => extender.before(next), this.#binder);
    this.#place(queued, profile, node, signal, binder);
    return true;
  }

  /**
   * Reports whether the plugin may accept the pod after an event, possibly with preemption. The plugin's
   * hints are asked first. A plugin with `isNodeLocal` is then run again on the node that has changed.
   */
  #mayAccept(plugin: string, info: PodInfo, { nodeName = '', change, claim }: EventDetails): boolean {
    const profile = this.#profileOf(info.pod);
    const rule = profile?.filters.find(({ name }) => name === plugin);
    if (change && rule?.hints?.assignedPod?.(info, change, this.#objects) === false) return false;
    if (claim && rule?.hints?.claim?.(info, claim) === false) return false;
    const node = this.#cache.node(nodeName);
    if (rule?.isNodeLocal !== true || node === undefined) return true;
    const check = rule.filter(info, { nodes: [node], objects: this.#objects });
    const rejection = typeof check === 'function' ? check(node) : undefined;
    if (rejection === undefined) return true;
    return rejection.isUnresolvable !== true && node.pods().some(({ priority }) => priority < info.priority);
  }

  async #bind(queued: QueuedPod, place: NodeInfo, signal: AbortSignal, binder: BindPlugin): Promise<void> {
    const { name: nodeName, node } = place;
    const { events, log, clock } = this.#deps;
    const { pod, key } = queued.info;
    const startMs = this.#startMs;
    const tell = (result: AttemptResult) =>
      this.#metrics?.attempted(
        result,
        pod.spec.schedulerName || DEFAULT_SCHEDULER_NAME,
        clock.monotonic() - startMs,
      );
    // Set `status.nominatedNodeName`, so that other components, such as an autoscaler, know where the pod is about to be bound.
    // Do not await the nomination yet, because the `preBind` plugins must reserve the pod's devices without waiting for it.
    const nomination = this.#preBinds.some((plugin) => plugin.hasWork?.(pod))
      ? patchPodStatus(this.#deps.client, pod, { nominatedNodeName: nodeName }).catch((err: unknown) =>
          log.info('failed to nominate pod', { key, err }),
        )
      : undefined;
    try {
      this.#preparing.add(key);
      try {
        for (const plugin of this.#preBinds) await plugin.preBind(pod, nodeName, signal, node);
      } finally {
        if (nomination !== undefined) await nomination;
        this.#preparing.delete(key);
      }
      await binder.bind(pod, nodeName);
      tell('scheduled');
      this.#metrics?.bound?.(queued);
      events.event(pod, 'Normal', 'Scheduled', `Successfully assigned ${key} to ${nodeName}`);
      log.info('bound', { key, node: nodeName, attempts: queued.attemptCount });
    } catch (error) {
      if (signal.aborted) return;
      tell('error');
      if (isInternalError(error)) reportInternalError(log, 'binding', error, { key });
      else log.warn('binding failed', { key, node: nodeName, err: errorMessage(error) });
      for (const plugin of this.#preBinds)
        await plugin.undo?.(pod).catch((failure: unknown) => {
          log.warn('failed to release the reservations of an unbound pod', {
            key,
            err: errorMessage(failure),
          });
        });
      this.#cache.forget(key, pod.metadata.uid);
      this.#queue.moveOn('AssignedPodDelete', clock.monotonic());
      this.#retry(queued, `binding rejected: ${errorMessage(error)}`, nomination && '');
    }
  }

  /** Requeues the pod, unless the watch has shown meanwhile that it was replaced or bound. */
  #retry(queued: QueuedPod, message: string, cleared?: ''): void {
    const { pod, key } = queued.info;
    const now = this.#pods.get(key);
    const isWaiting = now?.metadata.uid === pod.metadata.uid && (now.spec.nodeName ?? '') === '';
    if (isWaiting && !this.#cache.hasPod(key) && this.#queue.placeOf(key) === undefined) {
      this.#queue.retry(queued, this.#deps.clock.monotonic());
      const obstacle = `The last attempt ended with an error, and will be repeated: ${message}`;
      this.#decisions.record({ info: queued.info, timeMs: this.#deps.clock.now(), obstacle });
      const nominatedNodeName = this.#endNomination(queued.info) ?? cleared;
      reportFailure(pod, { reason: 'SchedulerError', message, nominatedNodeName }, this.#deps);
    }
    this.#wakeUp?.();
  }

  #fail(queued: QueuedPod, profile: Profile, diagnosis: Diagnosis): void {
    const { info } = queued;
    if (diagnosis.preFilter?.isError === true) {
      const { plugin, reasons } = diagnosis.preFilter;
      return this.#retry(queued, `running "${plugin}" filter plugin: ${reasons.join(', ')}`);
    }
    const rejectedBy = new Set([...diagnosis.verdicts.values()].map(({ plugin }) => plugin));
    if (diagnosis.preFilter !== undefined) rejectedBy.add(diagnosis.preFilter.plugin);
    this.#queue.reject(queued, rejectedBy, this.#deps.clock.monotonic());

    const claims = this.#objects.devices?.deallocateFor(info.pod);
    const preemption =
      profile.canPreempt && diagnosis.nodeCount > 0 ? this.#preempt(queued, profile, diagnosis) : undefined;
    // A change that satisfies one of these plugins may make preemption possible.
    for (const plugin of preemption?.rejectedBy ?? []) rejectedBy.add(plugin);
    const obstacle = obstacleOf(
      diagnosis,
      new Set(profile.filters.map(({ name }) => name)),
      preemption?.nodeName,
    );
    this.#decisions.record({ info, timeMs: this.#deps.clock.now(), obstacle });
    const message = fitMessage(diagnosis, preemption?.message, claims);
    const nominatedNodeName =
      preemption?.nodeName ?? (preemption?.isIneligible ? undefined : this.#endNomination(info));
    reportFailure(info.pod, { reason: 'Unschedulable', message, nominatedNodeName }, this.#deps);
  }

  /** Frees the room that a nomination reserves. Returns the new `status.nominatedNodeName`, or undefined if the pod had no nomination. */
  #endNomination({ key, pod }: PodInfo): '' | undefined {
    return this.#nominator.drop(key) || pod.status?.nominatedNodeName ? '' : undefined;
  }

  #preempt(
    queued: QueuedPod,
    profile: Profile,
    diagnosis: Diagnosis,
  ): Partial<Omit<NoPreemption, 'nodeName'>> & { readonly nodeName?: string | undefined } {
    const { info } = queued;
    const { client, log } = this.#deps;
    const cluster = this.#cluster();
    const plan = planPreemption(info, { profile, cluster, nominations: this.#nominator.all(), diagnosis });
    if (plan.nodeName === undefined) return plan;
    const { nodeName, victims } = plan;
    this.#metrics?.preempted(victims.length);
    log.info('preempting', { key: info.key, node: nodeName, victims: victims.map(({ key }) => key) });
    // Lower-priority pods that are nominated to this node may no longer fit there, so they have to look for a node again.
    for (const { key, pod, priority } of this.#nominator.all().get(nodeName) ?? []) {
      if (priority >= info.priority) continue;
      this.#nominator.drop(key);
      patchPodStatus(client, pod, { nominatedNodeName: '' }).catch((err: unknown) =>
        log.info('failed to clear the nomination of a pod', { key, err }),
      );
    }
    this.#nominator.nominate(info, nodeName);
    evictVictims(info.pod, plan, this.#deps).catch((error: unknown) => {
      log.warn('preemption failed', { key: info.key, err: errorMessage(error) });
      if (this.#queue.placeOf(info.key) !== 'unschedulable') return;
      this.#queue.delete(info.key);
      this.#retry(queued, `preemption: ${errorMessage(error)}`);
    });
    return { nodeName };
  }

  #waitForWake(signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    return new Promise((resolve) => {
      let timer: Timer | undefined;
      const wake = () => {
        timer?.cancel();
        signal.removeEventListener('abort', wake);
        this.#wakeUp = undefined;
        resolve();
      };
      const dueMs = this.#queue.nextDueMs();
      if (dueMs !== undefined) timer = clock.setTimer(Math.max(0, dueMs - clock.monotonic()), wake);
      signal.addEventListener('abort', wake, { once: true });
      this.#wakeUp = wake;
    });
  }
}

const NO_GROUPS = { get: () => undefined };

/** Reports whether the profile includes the NodeResourcesFit filter, which may be deliberately disabled. */
function hasFit(profile: Profile): boolean {
  return profile.filters.some(({ name }) => name === 'NodeResourcesFit');
}
