/**
 * The interfaces of the scheduler's plugins, which are also called rules. A `FilterPlugin` says whether a pod
 * can run on a node, and a `ScorePlugin` says how good that node is. A `PreBindPlugin` prepares volumes or
 * devices, and a `BindPlugin` tells the API server. A `Profile` lists the plugins for one scheduler name.
 *
 * Kubernetes' extension points PreFilter and Filter are one function here, `filter`. It runs once for each
 * pod, computes any cluster-wide state, and returns a function that checks a single node.
 *
 * In Kubernetes: `FilterPlugin`, `ScorePlugin`, `PreBindPlugin` and `BindPlugin` in
 * staging/src/k8s.io/kube-scheduler/framework/interface.go.
 */
import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  DeepReadonly,
  LabelMatcher,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  PodDisruptionBudget,
  StorageClass,
} from '@kubelab/api';
import type { AnyNode, NodeInfo } from './node-info.ts';
import type { AnyPod, PodInfo } from './pod-info.ts';

/**
 * The reason why a node was rejected. If `filter` returns a Rejection instead of a `NodeFilter`, all nodes
 * are rejected.
 */
export interface Rejection {
  /**
   * Upstream's reason messages, such as `Insufficient cpu`. The FailedScheduling event reports the number of
   * nodes for each reason.
   */
  readonly reasons: readonly string[];
  /** True if removing pods from the node would not help. */
  readonly isUnresolvable?: boolean;
  /**
   * True if the filter hit an error. The attempt then fails even if another node fits, so that the error is
   * not hidden.
   */
  readonly isError?: boolean;
}

/** Creates a rejection that preemption cannot resolve. */
export function unresolvable(reason: string): Rejection {
  return { reasons: [reason], isUnresolvable: true };
}

/**
 * Checks one node. During preemption, `node` is a copy without the pods in `removed`, while the cluster view
 * that the filter was prepared with still has them.
 */
export type NodeFilter = (node: NodeInfo, removed?: readonly PodInfo[]) => Rejection | undefined;

/** A change of a pod on a node. `before` is undefined if the pod was added, and `after` if it was deleted. */
export interface PodChange {
  readonly before?: PodInfo | undefined;
  readonly after?: PodInfo | undefined;
}

/**
 * Queueing hints narrow `wakesOn` down. Each reports whether a change may help a pod that the plugin has
 * rejected. Without a hint, every such change requeues the pod.
 */
export interface QueueingHints {
  assignedPod?(pod: PodInfo, change: PodChange, objects: ClusterObjects): boolean;
  claim?(pod: PodInfo, claim: DeepReadonly<PersistentVolumeClaim>): boolean;
}

export interface Rule {
  readonly name: string;
  /**
   * Returns the parts of the pod that this plugin depends on, as JSON data. Returns undefined if the plugin's
   * result for this pod also depends on other cluster state.
   *
   * This is an optional optimization. If two pods return equal data, the plugin's result for one is reused
   * for the other on nodes that have not changed (`alike-pods.ts`).
   */
  readonly dependsOn?: (pod: PodInfo) => unknown;
}

export interface FilterPlugin extends Rule {
  /**
   * The events that may make a pod schedulable after this plugin rejected it. If none of them occurs, the pod
   * is only retried by the five-minute flush.
   */
  readonly wakesOn: readonly ClusterEvent[];
  readonly hints?: QueueingHints;
  /**
   * True if the plugin's result for a node does not depend on other nodes or other cluster state. In that
   * case, a change to a node does not requeue a pod while the plugin still rejects that node. Upstream's
   * queueing hints work the same way.
   */
  readonly isNodeLocal?: boolean;
  /**
   * True if `filter` does not read the cluster's pods, or its `NodeFilter` subtracts the `removed` ones.
   * Preemption then calls `filter` once, instead of once for each possible victim. `isNodeLocal` implies
   * this.
   */
  readonly isPreparedOnce?: boolean;
  /**
   * If the pod restricts itself to specific nodes by name, returns those names (upstream's PreFilterResult).
   * Other nodes are ruled out before any filter runs.
   */
  nodeNames?(pod: PodInfo): ReadonlySet<string> | undefined;
  /**
   * Returns a function that checks one node, a rejection for all nodes, or undefined if the plugin does not
   * apply to this pod.
   */
  filter(pod: PodInfo, cluster: ClusterView): NodeFilter | Rejection | undefined;
}

export interface NodeScorer {
  readonly score: (node: NodeInfo) => number;
  /** Converts raw scores, in the order of the nodes, to the range 0 to 100. */
  normalize?(scores: readonly number[]): number[];
}

export interface ScorePlugin extends Rule {
  /**
   * Returns a function that scores one node, or undefined if the plugin has no preference for this pod.
   * `nodes` are the nodes that passed the filters.
   */
  score(pod: PodInfo, cluster: ClusterView, nodes: readonly NodeInfo[]): NodeScorer | undefined;
}

export const SCORE_MAX = 100;

/** A change in the cluster: upstream's ClusterEvent. */
export type ClusterEvent =
  | 'NodeAdd'
  | 'NodeDelete'
  | 'NodeLabel'
  | 'NodeTaint'
  | 'NodeAllocatable'
  | 'NodeDeclaredFeature'
  | 'NodePreemptionPolicy'
  | 'AssignedPodAdd'
  | 'AssignedPodUpdate'
  | 'AssignedPodDelete'
  | 'Volume'
  | 'Device'
  | 'DeviceClass'
  | 'PodGroup'
  | 'Namespace';

/**
 * The cluster state available to plugins. It does not change while a pod is being scheduled, because
 * scheduling is synchronous.
 */
export interface ClusterView {
  readonly nodes: readonly NodeInfo[];
  readonly objects: ClusterObjects;
  /**
   * If this returns false, no assigned pod has pod affinity, and plugins need not search the nodes for one.
   */
  readonly hasPodsWithAffinity?: () => boolean;
}

/** Objects other than nodes and pods, from the informer caches. */
export interface ClusterObjects {
  node(name: string): DeepReadonly<Node> | undefined;
  namespaceLabels(name: string): Readonly<Record<string, string>> | undefined;
  namespaces(): readonly DeepReadonly<Namespace>[];
  /** Returns the combined selector of the pod's Services and controllers, for default topology spreading. */
  ownerSelector(pod: AnyPod): LabelMatcher | undefined;
  disruptionBudgets(namespace: string): readonly DeepReadonly<PodDisruptionBudget>[];
  volumeClaim(namespace: string, name: string): DeepReadonly<PersistentVolumeClaim> | undefined;
  volume(name: string): DeepReadonly<PersistentVolume> | undefined;
  volumes(): readonly DeepReadonly<PersistentVolume>[];
  storageClass(name: string): DeepReadonly<StorageClass> | undefined;
  csiNode(name: string): DeepReadonly<CSINode> | undefined;
  csiDriver(name: string): DeepReadonly<CSIDriver> | undefined;
  /** Returns the capacities that may be accessible from the node. The caller checks their `nodeTopology`. */
  storageCapacities(node: AnyNode): readonly DeepReadonly<CSIStorageCapacity>[];
  /** Provided by the scheduler's optional `devices` feature. */
  readonly devices?: DevicePlans;
}

/** Computes which devices a pod would get (dynamic resource allocation). */
export interface DevicePlans {
  /**
   * Returns the plan, a string that explains why the pod has to wait, or undefined if the pod needs no
   * devices.
   */
  planFor(pod: AnyPod): DevicePlan | string | undefined;
  /** Reports whether DRA drivers provide the extended resource on nodes that have no device plugin for it. */
  provides(resource: string): boolean;
  /**
   * Called if no node fits the pod. If the search for devices was unfinished on some node, continues it in
   * the background until `isLate` returns true, and resolves when the pod should be tried again.
   */
  continueSearch(pod: AnyPod, isLate: () => boolean): Promise<void> | undefined;
  /**
   * Called if no node fits the pod. Deallocates the devices that tie the pod to unsuitable nodes. Returns the
   * message for the pod's event, worded as in upstream, or undefined if there were none.
   */
  deallocateFor(pod: AnyPod): string | undefined;
}

export interface DevicePlan {
  /** Returns a rejection if the node cannot provide the devices. */
  refusal(node: AnyNode): Rejection | undefined;
  /** Returns a score that is higher if the node has the pod's preferred devices. */
  preference(node: AnyNode): number;
}

/**
 * A plugin for the Reserve and PreBind extension points. It runs after a node has been chosen for the pod. If
 * it throws, the choice is undone.
 */
export interface PreBindPlugin {
  readonly name: string;
  /**
   * PreBindPreFlight: reports whether `preBind` has work to do. If so, the pod is nominated for its node
   * while `preBind` runs.
   */
  hasWork?(pod: AnyPod): boolean;
  preBind(pod: AnyPod, nodeName: string, signal: AbortSignal, node: AnyNode): Promise<void>;
  /** Unreserve: called if the pod was not bound after all. */
  undo?(pod: AnyPod): Promise<void>;
}

export interface BindPlugin {
  readonly name: string;
  bind(pod: AnyPod, nodeName: string): Promise<void>;
}

/**
 * The arguments of DefaultPreemption. They set how many candidate nodes preemption compares before it chooses
 * the best one.
 */
export interface PreemptionSearch {
  readonly minCandidateNodesPercentage?: number;
  readonly minCandidateNodesAbsolute?: number;
}

/** The plugins for one scheduler name, in order. */
export interface Profile {
  readonly schedulerName: string;
  readonly filters: readonly FilterPlugin[];
  readonly scores: readonly { readonly plugin: ScorePlugin; readonly weight: number }[];
  readonly canPreempt: boolean;
  /** Whether the scheduler also handles pods whose node has no room for their resize (attempt/resize.ts). */
  readonly preemptsForResize?: boolean;
  readonly preemption?: PreemptionSearch | undefined;
  /** The time limit for choosing a pod's devices (`filterTimeout`). If 0 or unset, there is none. */
  readonly deviceSearchMs?: number | undefined;
  /**
   * The search for feasible nodes stops once it has found this percentage of the cluster's nodes. If 0 or
   * unset, the percentage depends on the cluster's size.
   */
  readonly percentageOfNodesToScore?: number | undefined;
}
