/**
 * What the scheduler's loop works on: the queue of pending pods, the cache of nodes, and the profiles with
 * their plugins. The constructor connects them to the informers, so they are kept up to date even while
 * another instance is the leader.
 *
 * In Kubernetes: `New` and the fields of `Scheduler` in pkg/scheduler/scheduler.go.
 */
import { Pod, PodGroup } from '@kubelab/api';
import type { Cause } from '@kubelab/api/trace';
import {
  type ControllerDeps,
  currentCauses,
  type Informer,
  type Lister,
  Origin,
  resourcePath,
} from '@kubelab/client';
import type { Timer } from '@kubelab/component-base';
import { rememberingResults } from './core/alike-pods.ts';
import { AssumedWrites } from './core/assumed-writes.ts';
import { SchedulerCache } from './core/cache.ts';
import type {
  BindPlugin,
  ClusterEvent,
  ClusterObjects,
  ClusterView,
  PreBindPlugin,
  Profile,
} from './core/framework.ts';
import { Nominator } from './core/nominations.ts';
import type { AnyPod, PodInfo } from './core/pod-info.ts';
import { SchedulingQueue } from './core/queue.ts';
import { findFeasible, type Search } from './core/select-node.ts';
import { DecisionLog } from './decisions/decision-log.ts';
import { PARTS } from './optional/parts.ts';
import { DEFAULT_SCHEDULER_NAME } from './profile.ts';
import { defaultBinder } from './shell/bind.ts';
import { volumePreBind } from './shell/bind-volumes.ts';
import { clusterObjects } from './shell/cluster-objects.ts';
import { type EventDetails, watchCluster } from './shell/events.ts';
import type { Extender } from './shell/extender.ts';
import type { SchedulerMetrics } from './shell/prometheus-metrics.ts';

export interface SchedulerOptions {
  readonly profiles: readonly Profile[];
  readonly backoffFirstMs?: number | undefined;
  readonly backoffMaxMs?: number | undefined;
  readonly binder?: BindPlugin;
  readonly extenders?: readonly Extender[];
  readonly metrics?: SchedulerMetrics | undefined;
  /** Whether the pods of a PodGroup with a gang policy are placed together or not at all. */
  readonly isGangScheduling?: boolean;
  /** If true, the steps in which a device's capacity is shared are rounded up to integers. */
  readonly wholeCapacities?: boolean;
}

const BACKOFF_FIRST_MS = 1_000;
const BACKOFF_MAX_MS = 10_000;

export class SchedulerState {
  readonly deps: ControllerDeps;
  readonly queue: SchedulingQueue;
  readonly cache = new SchedulerCache();
  /** The pods that have preempted others, and wait for the room on their node. */
  readonly nominator = new Nominator();
  /** The pods that have not finished, as the API server last reported them. */
  readonly pods: Lister<Pod>;
  /** The other objects that plugins read, such as volumes. */
  readonly objects: ClusterObjects;
  /** Undefined unless gang scheduling is enabled. */
  readonly groups: Informer<PodGroup> | undefined;

  readonly preBinds: readonly PreBindPlugin[];
  readonly binder: BindPlugin;
  readonly extenders: readonly Extender[];

  readonly metrics: SchedulerMetrics | undefined;
  /** The recent scheduling decisions, for `kubelab why`. */
  readonly decisions = new DecisionLog();
  /** The keys of assumed pods whose volumes and devices are being prepared. */
  readonly preparing = new Set<string>();

  readonly #profiles: ReadonlyMap<string, Profile>;
  /** For tracing: the writes that caused each version of a pending pod. */
  readonly #causes = new WeakMap<AnyPod, readonly Cause[]>();
  #changeCount = 0;
  /** The index at which the search for the next pod's node begins. */
  #nextNode = 0;
  #wakeUp: (() => void) | undefined;

  constructor(deps: ControllerDeps, options: SchedulerOptions) {
    const { client, informers, clock } = deps;
    this.deps = deps;
    this.#profiles = new Map(
      options.profiles.map((profile) => [profile.schedulerName, rememberingResults(profile)]),
    );

    const wakes = new Map(
      options.profiles.flatMap(({ filters }) => filters.map(({ name, wakesOn }) => [name, wakesOn])),
    );
    this.queue = new SchedulingQueue({
      backoffFirstMs: options.backoffFirstMs ?? BACKOFF_FIRST_MS,
      backoffMaxMs: options.backoffMaxMs ?? BACKOFF_MAX_MS,
      // The scheduler cannot know what would change an extender's response, so any event requeues the pods
      // that an extender rejected.
      wakesOn: (plugin) => wakes.get(plugin),
      onActive: (queued) => options.metrics?.activated?.(queued),
    });

    const wake = () => {
      this.#changeCount++;
      this.wakeUp();
    };
    const happened = (event: ClusterEvent, details: EventDetails = {}) => {
      this.queue.moveOn(event, clock.monotonic(), (plugin, pod) => this.#mayAccept(plugin, pod, details));
      wake();
    };

    const parts = PARTS.map((part) => part.start(deps, happened, options));
    const assumed = new AssumedWrites();
    this.objects = parts.reduce(
      (all, { objects }) => ({ ...all, ...objects }),
      clusterObjects(informers, assumed),
    );
    // Run the PreBind plugins of optional features before the one for volumes, because devices must be
    // reserved before the first `await`.
    this.preBinds = [
      ...parts.flatMap(({ preBind }) => preBind ?? []),
      volumePreBind(deps, this.objects, assumed),
    ];
    this.binder = options.binder ?? defaultBinder(client, clock);
    this.extenders = options.extenders ?? [];

    this.metrics = options.metrics;
    this.metrics?.watchQueue(this.queue);

    this.groups = options.isGangScheduling === true ? informers.of(PodGroup) : undefined;
    const groupChanged = () => happened('PodGroup');
    this.groups?.addHandler({ onAdd: groupChanged, onUpdate: groupChanged });
    this.pods = watchCluster(informers, {
      cache: this.cache,
      queue: this.queue,
      nominator: this.nominator,
      isOurs: (name) => this.#profiles.has(name || DEFAULT_SCHEDULER_NAME),
      preemptsForResize: (pod) => this.profileOf(pod)?.preemptsForResize === true,
      nowMs: () => clock.monotonic(),
      happened,
      wake,
      onWaiting: (pod) => this.#causes.set(pod, currentCauses()),
    });
    this.metrics?.watchPods?.(this.pods);
  }

  /** The number of changes in the cluster since the start. */
  get changeCount(): number {
    return this.#changeCount;
  }

  profileOf({ spec }: AnyPod): Profile | undefined {
    return this.#profiles.get(spec.schedulerName || DEFAULT_SCHEDULER_NAME);
  }

  cluster(): ClusterView {
    const hasPodsWithAffinity = () => this.cache.hasPodsWithAffinity();
    return { nodes: this.cache.nodes(), objects: this.objects, hasPodsWithAffinity };
  }

  /**
   * Finds nodes on which the pod can run. In a large cluster the search stops early, and the next one
   * continues from there, so that all nodes get their turn.
   */
  filterNodes(pod: PodInfo, profile: Profile, cluster: ClusterView, prefersNominated = true): Search {
    const nominations = this.nominator.all();
    const found = findFeasible(pod, profile, {
      cluster,
      nominations,
      firstIndex: this.#nextNode,
      prefersNominated,
    });
    if (cluster.nodes.length > 0) this.#nextNode = (this.#nextNode + found.examined) % cluster.nodes.length;
    return found;
  }

  /** For `kubelab trace`: links the scheduler's writes to those that made the pod pending. */
  originOf(pod: AnyPod): Origin {
    return new Origin('scheduler', this.#causes.get(pod) ?? [], resourcePath(Pod, pod.metadata));
  }

  /** Resolves when the cluster changes, a pod's backoff ends, or `signal` is aborted. */
  waitForWork(signal: AbortSignal): Promise<void> {
    const { clock } = this.deps;
    return new Promise((resolve) => {
      let timer: Timer | undefined;
      const wake = () => {
        timer?.cancel();
        signal.removeEventListener('abort', wake);
        this.#wakeUp = undefined;
        resolve();
      };
      const dueMs = this.queue.nextDueMs();
      if (dueMs !== undefined) timer = clock.setTimer(Math.max(0, dueMs - clock.monotonic()), wake);
      signal.addEventListener('abort', wake, { once: true });
      this.#wakeUp = wake;
    });
  }

  /** Ends `waitForWork`. */
  wakeUp(): void {
    this.#wakeUp?.();
  }

  /**
   * Reports whether the plugin may accept the pod after an event, possibly with preemption. The plugin's
   * hints are asked first. A plugin with `isNodeLocal` is then run again on the node that has changed.
   */
  #mayAccept(plugin: string, info: PodInfo, { nodeName = '', change, claim }: EventDetails): boolean {
    // A pod that waits to be resized has a node already.
    if (info.pod.spec.nodeName) return info.pod.spec.nodeName === nodeName;

    const profile = this.profileOf(info.pod);
    const rule = profile?.filters.find(({ name }) => name === plugin);
    if (change && rule?.hints?.assignedPod?.(info, change, this.objects) === false) return false;
    if (claim && rule?.hints?.claim?.(info, claim) === false) return false;

    const node = this.cache.node(nodeName);
    if (rule?.isNodeLocal !== true || node === undefined) return true;
    const check = rule.filter(info, { nodes: [node], objects: this.objects });
    const rejection = typeof check === 'function' ? check(node) : undefined;
    if (rejection === undefined) return true;
    return rejection.isUnresolvable !== true && node.pods().some(({ priority }) => priority < info.priority);
  }
}
