/**
 * Computes the conditions and taints that a node should have. A problem such as memory pressure gives it a
 * NoSchedule taint, which keeps new pods away. A node that is not ready or unreachable also gets a NoExecute
 * taint, which evicts its pods. Nothing here does I/O.
 *
 * In Kubernetes: `doNoScheduleTaintingPass` and `doNoExecuteTaintingPass` in
 * pkg/controller/nodelifecycle/node_lifecycle_controller.go.
 */
import { getCondition, type Node, type NodeCondition, setCondition, type Taint } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

export type CachedNode = Cached<Node>;
type CachedTaint = Cached<Taint>;

export const NOT_READY = 'node.kubernetes.io/not-ready';
export const UNREACHABLE = 'node.kubernetes.io/unreachable';
export const UNSCHEDULABLE = 'node.kubernetes.io/unschedulable';

/** Conditions that the kubelet reports. They become unknown while the kubelet is silent. */
const KUBELET_CONDITIONS = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'];

/** Maps a node condition's type and status to the resulting NoSchedule taint. */
const NO_SCHEDULE_RULES: readonly (readonly [type: string, status: string, taint: string])[] = [
  ['Ready', 'False', NOT_READY],
  ['Ready', 'Unknown', UNREACHABLE],
  ['MemoryPressure', 'True', 'node.kubernetes.io/memory-pressure'],
  ['DiskPressure', 'True', 'node.kubernetes.io/disk-pressure'],
  ['PIDPressure', 'True', 'node.kubernetes.io/pid-pressure'],
  ['NetworkUnavailable', 'True', 'node.kubernetes.io/network-unavailable'],
];
const NO_SCHEDULE_KEYS = new Set([UNSCHEDULABLE, ...NO_SCHEDULE_RULES.map(([, , taint]) => taint)]);

export function readiness(node: CachedNode): 'True' | 'False' | 'Unknown' {
  const status = getCondition(node.status?.conditions, 'Ready')?.status;
  return status === 'True' || status === 'False' ? status : 'Unknown';
}

/**
 * Returns the node's conditions after its kubelet has stopped reporting: the kubelet's conditions become
 * Unknown. Heartbeat times are preserved to show when it last reported.
 */
export function silentConditions(node: CachedNode, nowText: string): NodeCondition[] {
  let conditions: NodeCondition[] = (node.status?.conditions ?? []).map((condition) => ({ ...condition }));
  for (const type of KUBELET_CONDITIONS) {
    const old = getCondition(conditions, type);
    if (old?.status === 'Unknown') continue;
    const why =
      old === undefined
        ? {
            reason: 'NodeStatusNeverUpdated',
            message: 'Kubelet never posted node status.',
            lastHeartbeatTime: node.metadata.creationTimestamp,
          }
        : { ...old, reason: 'NodeStatusUnknown', message: 'Kubelet stopped posting node status.' };
    conditions = setCondition(conditions, { ...why, type, status: 'Unknown' }, nowText);
  }
  return conditions;
}

/**
 * - `evict`: add eviction taints now
 * - `hold`: leave existing eviction taints as they are
 * - `spare`: remove eviction taints, because no pod should be evicted
 */
export type EvictionDecision = 'evict' | 'hold' | 'spare';

/**
 * Returns all taints that a node should have. Taints that this controller manages are derived from the
 * conditions, and other taints are preserved.
 */
export function wantedTaints(node: CachedNode, decision: EvictionDecision, nowText: string): Taint[] {
  const present = node.spec.taints ?? [];
  const others = present.filter((taint) => !isOurs(taint));
  const noSchedule = NO_SCHEDULE_RULES.filter(
    ([type, status]) => getCondition(node.status?.conditions, type)?.status === status,
  ).map(([, , key]) => key);
  if (node.spec.unschedulable === true) noSchedule.push(UNSCHEDULABLE);
  return [
    ...others.map((taint) => ({ ...taint })),
    ...noSchedule.map((key) => keep(present, key, 'NoSchedule', nowText)),
    ...evictionTaints(node, decision).map((key) => keep(present, key, 'NoExecute', nowText)),
  ];
}

/** Returns the eviction taint that matches the node's condition, ignoring the eviction rate limits. */
export function evictionTaintForCondition(node: CachedNode): string | undefined {
  const ready = getCondition(node.status?.conditions, 'Ready')?.status;
  if (ready === 'False') return NOT_READY;
  return ready === 'Unknown' ? UNREACHABLE : undefined;
}

export function hasEvictionTaint(node: CachedNode): boolean {
  return (node.spec.taints ?? []).some((taint) => taint.effect === 'NoExecute' && isOurs(taint));
}

function evictionTaints(node: CachedNode, decision: EvictionDecision): string[] {
  const key = evictionTaintForCondition(node);
  if (key === undefined || decision === 'spare') return [];
  // With the decision `hold`, no new node gets an eviction taint. A node that already has one stays tainted,
  // with the taint that matches its current condition.
  return decision === 'evict' || hasEvictionTaint(node) ? [key] : [];
}

function isOurs(taint: CachedTaint): boolean {
  if (taint.effect === 'NoSchedule') return NO_SCHEDULE_KEYS.has(taint.key);
  return taint.effect === 'NoExecute' && (taint.key === NOT_READY || taint.key === UNREACHABLE);
}

function keep(present: readonly CachedTaint[], key: string, effect: string, nowText: string): Taint {
  const old = present.find((taint) => taint.key === key && taint.effect === effect);
  if (old !== undefined) return { ...old };
  return { key, effect, timeAdded: nowText };
}
