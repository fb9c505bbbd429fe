import { isPodReady, isSidecar } from '@kubelab/api';
import { readySinceMs, restartCount, type CachedPod } from './pods.ts';
import { timeMs } from './objects.ts';

/** An annotation; pods with a lower cost are deleted first. */
const POD_DELETION_COST = 'controller.kubernetes.io/pod-deletion-cost';
const PHASE_ORDER: Readonly<Record<string, number>> = { Pending: 0, Unknown: 1, Running: 2 };

interface Ranked {
  readonly pod: CachedPod;
  /**
   * The number of related pods on the same node. Pods are related if they belong to the same ReplicaSet, or
   * to ReplicaSets with the same owner.
   */
  readonly neighbours: number;
}

/**
 * Returns the pods to delete, least useful first (upstream's `ActivePodsWithRanks`). The criteria, in order,
 * are: unassigned, pending, not ready, low deletion cost, many related pods on the same node, ready for the
 * shortest time, most restarts, youngest.
 *
 * `related` contains the active pods of all ReplicaSets that have the same controller.
 */
export function podsToDelete(
  active: readonly CachedPod[],
  related: readonly CachedPod[],
  count: number,
  nowMs: number,
): CachedPod[] {
  if (count <= 0) return [];
  return count >= active.length ? [...active] : byUsefulness(active, related, nowMs).slice(0, count);
}

/** Returns the active pods in deletion order, least useful first. */
export function byUsefulness(
  active: readonly CachedPod[],
  related: readonly CachedPod[],
  nowMs: number,
): CachedPod[] {
  const byNode = Map.groupBy(related, ({ spec }) => spec.nodeName);
  return active
    .map((pod) => ({ pod, neighbours: byNode.get(pod.spec.nodeName ?? '')?.length ?? 0 }))
    .toSorted((a, b) => compareForDeletion(a, b, nowMs))
    .map(({ pod }) => pod);
}

function compareForDeletion(a: Ranked, b: Ranked, nowMs: number): number {
  const readyA = isPodReady(a.pod);
  const readyB = isPodReady(b.pod);
  const byAge = (sinceMs: (pod: CachedPod) => number) =>
    compareAges(sinceMs(a.pod), sinceMs(b.pod), nowMs) ?? byUid(a.pod, b.pod);
  return (
    Number(isAssigned(a.pod)) - Number(isAssigned(b.pod)) ||
    phaseOrder(a.pod) - phaseOrder(b.pod) ||
    Number(readyA) - Number(readyB) ||
    deletionCost(a.pod) - deletionCost(b.pod) ||
    b.neighbours - a.neighbours ||
    (readyA && readyB ? byAge(readySinceMs) : 0) ||
    restartCount(b.pod) - restartCount(a.pod) ||
    sidecarRestartCount(b.pod) - sidecarRestartCount(a.pod) ||
    byAge(({ metadata }) => timeMs(metadata.creationTimestamp)) ||
    byUid(a.pod, b.pod)
  );
}

function byUid(a: CachedPod, b: CachedPod): number {
  return a.metadata.uid < b.metadata.uid ? -1 : 1;
}

/**
 * Sorts younger pods first, comparing ages on a logarithmic scale (`LogarithmicScaleDown`) so that deletions
 * are spread out. Returns undefined if both ages fall into the same power-of-two bucket.
 */
function compareAges(sinceA: number, sinceB: number, nowMs: number): number | undefined {
  if (sinceA === sinceB) return 0;
  if (sinceA === 0) return -1;
  if (sinceB === 0) return 1;
  return ageBucket(nowMs - sinceA) - ageBucket(nowMs - sinceB) || undefined;
}

function ageBucket(ageMs: number): number {
  return ageMs <= 0 ? -1 : Math.floor(Math.log2(ageMs * 1e6));
}

function sidecarRestartCount({ spec, status }: CachedPod): number {
  const sidecars = new Set((spec.initContainers ?? []).filter(isSidecar).map(({ name }) => name));
  const own = (status?.initContainerStatuses ?? []).filter(({ name }) => sidecars.has(name));
  return Math.max(0, ...own.map((one) => one.restartCount ?? 0));
}

function isAssigned(pod: CachedPod): boolean {
  return (pod.spec.nodeName ?? '') !== '';
}

function phaseOrder(pod: CachedPod): number {
  return PHASE_ORDER[pod.status?.phase ?? 'Unknown'] ?? 1;
}

function deletionCost(pod: CachedPod): number {
  const cost = Number(pod.metadata.annotations?.[POD_DELETION_COST] ?? 0);
  return Number.isInteger(cost) ? cost : 0;
}
