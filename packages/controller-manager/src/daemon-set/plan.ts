import {
  type Affinity,
  isPodActive,
  isPodReady,
  isPodTerminal,
  isTerminating,
  type Node,
  nodeAffinityMatches,
  type DaemonSet,
  type DaemonSetStatus,
  type PodTemplateSpec,
  scaledValue,
  type Toleration,
  untolerated,
} from '@kubelab/api';
import { byCreation, conditionsOf, copyOf, type Cached, timeMs } from '../shared/objects.ts';
import { msUntilAvailable, type CachedPod } from '../shared/pods.ts';

export type CachedDaemonSet = Cached<DaemonSet>;
type CachedNode = Cached<Node>;

export const REVISION_HASH = 'controller-revision-hash';
/** DS-3: the maximum number of pods that one pass creates, and the maximum number that it deletes. */
export const BURST_PODS_MAX = 250;
/** The minimum time before a failed daemon pod is recreated. */
const FAILED_AGE_MS = 10_000;
const NODE_NAME_FIELD = 'metadata.name';

/** Daemon pods tolerate the taints of these node conditions. */
const DAEMON_TOLERATIONS: readonly Toleration[] = [
  { key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' },
  { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute' },
  { key: 'node.kubernetes.io/disk-pressure', operator: 'Exists', effect: 'NoSchedule' },
  { key: 'node.kubernetes.io/memory-pressure', operator: 'Exists', effect: 'NoSchedule' },
  { key: 'node.kubernetes.io/pid-pressure', operator: 'Exists', effect: 'NoSchedule' },
  { key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' },
];
const HOST_NETWORK_TOLERATION: Toleration = {
  key: 'node.kubernetes.io/network-unavailable',
  operator: 'Exists',
  effect: 'NoSchedule',
};

function tolerationsOf(template: Cached<PodTemplateSpec>): Toleration[] {
  const own = (template.spec.tolerations ?? []).map((toleration) => ({ ...toleration }));
  const added =
    template.spec.hostNetwork === true
      ? [...DAEMON_TOLERATIONS, HOST_NETWORK_TOLERATION]
      : DAEMON_TOLERATIONS;
  const isPresent = (wanted: Toleration) =>
    own.some(
      ({ key, effect, operator }) =>
        key === wanted.key && effect === wanted.effect && operator === wanted.operator,
    );
  return [...own, ...added.filter((toleration) => !isPresent(toleration))];
}

/**
 * Returns the pod template for one node. Node affinity ensures that the scheduler can only place the pod on
 * that node.
 */
export function templateForNode(
  template: Cached<PodTemplateSpec>,
  node: string,
  hash: string,
): PodTemplateSpec {
  const copy = copyOf<PodTemplateSpec>(template);
  const terms =
    copy.spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const matchFields = [{ key: NODE_NAME_FIELD, operator: 'In', values: [node] }];
  const nodeSelectorTerms = (terms ?? [{}]).map((term) => ({ ...term, matchFields }));
  const affinity: Affinity = {
    ...copy.spec.affinity,
    nodeAffinity: {
      ...copy.spec.affinity?.nodeAffinity,
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
    },
  };
  return {
    ...copy,
    metadata: { ...copy.metadata, labels: { ...copy.metadata?.labels, [REVISION_HASH]: hash } },
    spec: { ...copy.spec, affinity, tolerations: tolerationsOf(template) },
  };
}

/** Returns the name of the node that a daemon pod was created for, even if the pod is not bound yet. */
export function targetNode({ spec }: CachedPod): string | undefined {
  if ((spec.nodeName ?? '') !== '') return spec.nodeName;
  const terms =
    spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  return terms.flatMap((term) => term.matchFields ?? []).find(({ key }) => key === NODE_NAME_FIELD)
    ?.values?.[0];
}

/** A pod that has terminated and only waits for a finalizer no longer occupies its node. */
function podsByNode(pods: readonly CachedPod[]): Map<string | undefined, CachedPod[]> {
  return Map.groupBy(
    pods.filter((pod) => !(isTerminating(pod) && isPodTerminal(pod))),
    targetNode,
  );
}

/** `run`: the node needs a daemon pod. `stay`: an existing pod may stay. `never`: the node must have none. */
export type Fit = 'run' | 'stay' | 'never';

// #region daemon-fit
export function fitOf({ spec: { template } }: CachedDaemonSet, node: CachedNode): Fit {
  const { nodeName = '' } = template.spec;
  if (nodeName !== '' && nodeName !== node.metadata.name) return 'never';
  if (!nodeAffinityMatches(template, node)) return 'never';
  const tolerations = tolerationsOf(template);
  if (untolerated(node.spec.taints, tolerations, ['NoExecute']) !== undefined) return 'never';
  return untolerated(node.spec.taints, tolerations, ['NoSchedule']) === undefined ? 'run' : 'stay';
}
// #endregion

export interface DaemonPlan {
  readonly createOn: readonly string[];
  readonly remove: readonly CachedPod[];
  /** The pods in `remove` that have terminated. A daemon pod is not expected to terminate. */
  readonly ended: readonly CachedPod[];
  /** The delay until the next failed daemon pod may be recreated, or undefined if no pod is waiting. */
  readonly retryMs?: number;
}

/**
 * Plans one daemon pod for each node that needs one, and none on other nodes (DS-1). Then plans the rolling
 * update within its limits (DS-2).
 */
export function planDaemons(
  set: CachedDaemonSet,
  nodes: readonly CachedNode[],
  pods: readonly CachedPod[],
  hash: string,
  nowMs: number,
): DaemonPlan {
  const byNode = podsByNode(pods);
  const maxSurge = surgeLimit(set, nodes);
  const createOn: string[] = [];
  // No other component removes an unscheduled pod whose node has been deleted.
  const names = new Set<string | undefined>(nodes.map(({ metadata }) => metadata.name));
  const remove = pods.filter(
    (pod) => !pod.spec.nodeName && !isTerminating(pod) && !names.has(targetNode(pod)),
  );
  const replaced: CachedPod[] = [];
  let retryMs = Number.POSITIVE_INFINITY;
  for (const node of nodes) {
    const here = byNode.get(node.metadata.name) ?? [];
    const fit = fitOf(set, node);
    const extra = surplus(set, here.filter(isPodActive), hash);
    const ended = here.filter((pod) => !isPodActive(pod) && !isTerminating(pod));
    if (fit === 'never') {
      remove.push(...here.filter((pod) => !isTerminating(pod)));
      continue;
    }
    remove.push(...extra);
    for (const pod of ended) {
      const waitMs =
        pod.status?.phase === 'Failed' ? timeMs(pod.metadata.creationTimestamp) + FAILED_AGE_MS - nowMs : 0;
      if (waitMs <= 0) replaced.push(pod);
      else retryMs = Math.min(retryMs, waitMs);
    }
    // A terminating daemon pod still uses the node's ports and names, so without `maxSurge` its replacement
    // waits until it is gone.
    const isFree = maxSurge > 0 ? here.every(isTerminating) : here.length === 0;
    if (fit === 'run' && isFree) createOn.push(node.metadata.name);
  }
  remove.push(...replaced);
  const isAvailable = (pod: CachedPod) => msUntilAvailable(pod, set.spec.minReadySeconds ?? 0, nowMs) === 0;
  const rollout = { set, nodes, byNode, hash, isAvailable };
  const update = maxSurge > 0 ? surge(rollout, maxSurge) : { createOn: [], remove: outdated(rollout) };
  remove.push(...update.remove.filter((pod) => !remove.includes(pod)));
  createOn.push(...update.createOn);
  const removed = remove.slice(0, BURST_PODS_MAX);
  const plan = {
    createOn: createOn.slice(0, BURST_PODS_MAX),
    remove: removed,
    ended: replaced.filter((pod) => removed.includes(pod)),
  };
  return retryMs === Number.POSITIVE_INFINITY ? plan : { ...plan, retryMs };
}

/**
 * Returns the daemon pods on a node that exceed the limit. A node normally keeps one pod. With `maxSurge`, it
 * may keep one old pod and one new pod.
 */
function surplus(set: CachedDaemonSet, active: readonly CachedPod[], hash: string): CachedPod[] {
  const sorted = active.toSorted(byCreation);
  if ((set.spec.updateStrategy?.rollingUpdate?.maxSurge ?? 0) === 0) return sorted.slice(1);
  const isNew = (pod: CachedPod) => pod.metadata.labels?.[REVISION_HASH] === hash;
  return [...sorted.filter(isNew).slice(1), ...sorted.filter((pod) => !isNew(pod)).slice(1)];
}

function surgeLimit(set: CachedDaemonSet, nodes: readonly CachedNode[]): number {
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {};
  if (type === 'OnDelete') return 0;
  const wanted = nodes.filter((node) => fitOf(set, node) === 'run').length;
  return scaledValue(rollingUpdate?.maxSurge ?? 0, wanted, 'up') ?? 0;
}

interface Rollout {
  readonly set: CachedDaemonSet;
  readonly nodes: readonly CachedNode[];
  readonly byNode: ReadonlyMap<string | undefined, CachedPod[]>;
  readonly hash: string;
  readonly isAvailable: (pod: CachedPod) => boolean;
}

/**
 * Plans a rolling update with `maxSurge`: the new pod starts alongside the old pod, which is deleted once the
 * new pod is available (DS-4).
 */
function surge(
  { set, nodes, byNode, hash, isAvailable }: Rollout,
  maxSurge: number,
): Pick<DaemonPlan, 'createOn' | 'remove'> {
  const remove: CachedPod[] = [];
  const broken: string[] = [];
  const working: string[] = [];
  /**
   * Available old pods on nodes that get no new pod. They are deleted while more pods are available than the
   * set needs.
   */
  const leaving: CachedPod[] = [];
  let surging = 0;
  let spare = 0;
  for (const node of nodes) {
    const fit = fitOf(set, node);
    if (fit === 'never') continue;
    const active = (byNode.get(node.metadata.name) ?? []).filter(isPodActive).toSorted(byCreation);
    const fresh = active.find((pod) => pod.metadata.labels?.[REVISION_HASH] === hash);
    const old = active.find((pod) => pod.metadata.labels?.[REVISION_HASH] !== hash);
    spare += Number(active.some(isAvailable)) - Number(fit === 'run');
    if (old === undefined) continue;
    if (fresh !== undefined) {
      if (isAvailable(fresh) || !isPodReady(old)) remove.push(old);
      else surging++;
    } else if (fit === 'stay') (isAvailable(old) ? leaving : remove).push(old);
    else (isAvailable(old) ? working : broken).push(node.metadata.name);
  }
  return {
    createOn: [...broken, ...working.slice(0, Math.max(0, maxSurge - surging))],
    remove: [...remove, ...leaving.slice(0, Math.max(0, spare))],
  };
}

/**
 * Returns the pods with an old template that may be deleted now: all unavailable ones, and as many available
 * ones as maxUnavailable allows.
 */
function outdated({ set, nodes, byNode, hash, isAvailable }: Rollout): CachedPod[] {
  if (set.spec.updateStrategy?.type === 'OnDelete') return [];
  const wanted = nodes.filter((node) => fitOf(set, node) === 'run');
  const limit =
    scaledValue(set.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1, wanted.length, 'up') ?? 1;
  let unavailable = 0;
  const broken: CachedPod[] = [];
  const working: CachedPod[] = [];
  for (const node of nodes) {
    const pod = (byNode.get(node.metadata.name) ?? []).filter(isPodActive).toSorted(byCreation)[0];
    // A node whose fit is `stay` may keep its pod but must not get a new one. An outdated pod there is
    // deleted without a replacement.
    const fit = fitOf(set, node);
    if (fit === 'never' || (fit === 'stay' && pod === undefined)) continue;
    if (pod === undefined || !isAvailable(pod)) unavailable++;
    if (pod === undefined || pod.metadata.labels?.[REVISION_HASH] === hash) continue;
    (isAvailable(pod) ? working : broken).push(pod);
  }
  return [...broken, ...working.slice(0, Math.max(0, Math.max(1, limit) - unavailable))];
}

export function daemonStatus(
  set: CachedDaemonSet,
  nodes: readonly CachedNode[],
  pods: readonly CachedPod[],
  hash: string,
  nowMs: number,
): { readonly status: DaemonSetStatus; readonly nextCheckMs?: number } {
  const byNode = podsByNode(pods);
  const counts = { desired: 0, current: 0, misscheduled: 0, ready: 0, updated: 0, available: 0 };
  const waitMsOf = (pod: CachedPod) => msUntilAvailable(pod, set.spec.minReadySeconds ?? 0, nowMs);
  for (const node of nodes) {
    // The oldest scheduled pod represents the node, even while it is terminating.
    const daemons = (byNode.get(node.metadata.name) ?? []).toSorted(byCreation);
    const pod = daemons.find(({ spec }) => spec.nodeName) ?? daemons[0];
    if (fitOf(set, node) !== 'run') {
      if (pod !== undefined) counts.misscheduled++;
      continue;
    }
    counts.desired++;
    if (pod === undefined) continue;
    counts.current++;
    if (pod.metadata.labels?.[REVISION_HASH] === hash) counts.updated++;
    if (!isPodReady(pod)) continue;
    counts.ready++;
    if (waitMsOf(pod) === 0) counts.available++;
  }
  // Surge pods count here too, because no event tells the rollout when one of them becomes available.
  const nextCheckMs = pods.reduce((ms, pod) => Math.min(ms, waitMsOf(pod) || ms), Number.POSITIVE_INFINITY);
  const unavailable = counts.desired - counts.available;
  const status: DaemonSetStatus = {
    observedGeneration: set.metadata.generation ?? 0,
    desiredNumberScheduled: counts.desired,
    currentNumberScheduled: counts.current,
    numberMisscheduled: counts.misscheduled,
    numberReady: counts.ready,
    ...(counts.updated === 0 ? {} : { updatedNumberScheduled: counts.updated }),
    ...(counts.available === 0 ? {} : { numberAvailable: counts.available }),
    ...(unavailable === 0 ? {} : { numberUnavailable: unavailable }),
    ...(set.status?.collisionCount === undefined ? {} : { collisionCount: set.status.collisionCount }),
    ...conditionsOf(set),
  };
  return nextCheckMs === Number.POSITIVE_INFINITY ? { status } : { status, nextCheckMs };
}
