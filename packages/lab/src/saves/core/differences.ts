/**
 * Computes the writes that restore the saved objects in etcd. This module is pure.
 *
 * RESET-1: no write changes the uid stored under a key. If the live object has a different uid, it is deleted
 * first, as watchers expect.
 *
 * RESET-2: an unchanged pod keeps running, and the status that nodes and components report about themselves
 * is never rolled back.
 */
import { isDeepStrictEqual } from 'node:util';
import type { EndpointSlice, KubeObject, Lease, Node, PersistentVolume, Pod } from '@kubelab/api';
import { isPodReady, isPodTerminal } from '@kubelab/api/pods';
import {
  EVENTS,
  isLeftAlone,
  LEASES,
  nodeOf,
  NODES,
  objectOf,
  type Objects,
  podOf,
  PODS,
  SLICES,
  type Stored,
  under,
  valueOf,
  VOLUMES,
} from './objects.ts';

export interface Change {
  readonly key: string;
  /** Absent for a deletion. */
  readonly value?: string;
  /** The revision that the value is based on. The write is skipped if the key has changed since. */
  readonly ifRevision?: number | undefined;
}

export interface Comparison {
  readonly saved: Objects;
  readonly live: Objects;
  /** The lab's own nodes. */
  readonly nodes: ReadonlySet<string>;
  /** The keys of pods that have to be restarted even if they are unchanged. */
  readonly restart: ReadonlySet<string>;
  /** The keys of pods that this reset has created. Their status may have changed since. */
  readonly created: ReadonlySet<string>;
}

export interface Differences {
  /**
   * The writes, grouped into steps. The steps run in order, but the writes within a step can run in any
   * order.
   */
  readonly writes: readonly (readonly Change[])[];
  /** The keys of pods that have to be terminated. */
  readonly ending: readonly string[];
  /** The pods to create after the pods in `ending` have terminated. */
  readonly starting: readonly Change[];
}

/** Namespaces and CRDs are created before the objects that depend on them, and deleted after them. */
const CONTAINS_OBJECTS = /^\/registry\/(namespaces|apiextensions\.k8s\.io\/customresourcedefinitions)\//;

export function differences(comparison: Comparison): Differences {
  const { saved, live } = comparison;
  const deletions: Change[] = [];
  const puts: Change[] = [];
  const ending: string[] = [];
  const starting: Change[] = [];
  // #region differences
  for (const key of new Set([...saved.keys(), ...live.keys()])) {
    const [then, now] = [saved.get(key), live.get(key)];
    if (key.startsWith(EVENTS) || (now !== undefined && isLeftAlone(key, now))) continue;
    const isPod = key.startsWith(PODS);
    if (isPod && isAlreadyRecreated(key, comparison)) continue;
    if (
      then !== undefined &&
      now !== undefined &&
      (isPod ? keepsRunning(key, comparison) : hasSameUid(then, now))
    ) {
      puts.push(...amendment(key, then, now, comparison.nodes));
      continue;
    }
    // RESET-1
    if (now !== undefined && isPod) ending.push(key);
    else if (now !== undefined) deletions.push({ key });
    if (then !== undefined)
      (isPod ? starting : puts).push({ key, value: recreated(key, then, comparison.nodes) });
  }
  // #endregion
  const part = (changes: readonly Change[], isHolder: boolean) =>
    changes.filter(({ key }) => CONTAINS_OBJECTS.test(key) === isHolder);
  const writes = [part(deletions, false), part(deletions, true), part(puts, true), part(puts, false)];
  return { writes, ending, starting };
}

export function keysOf({ writes, ending, starting }: Differences): string[] {
  return [...new Set([...ending, ...[...writes.flat(), ...starting].map(({ key }) => key)])];
}

/**
 * Matches the keys of built-in kinds, whose status is recomputed by controllers and kubelets. Nodes and
 * custom resources are excluded, because a user may have written their status.
 */
const HAS_DERIVED_STATUS = /^\/registry\/(?!minions\/)([^./]+|[^/]+\.k8s\.io)\//;

/**
 * Reports whether a reset would discard changes. If so, the current state should be saved for an undo.
 *
 * Statuses and Leases are ignored, because they change right after a reset. If they counted as changes, a
 * second reset would overwrite the undo state that the first reset saved.
 */
export function losesWork(saved: Objects, live: Objects, nodes: ReadonlySet<string>): boolean {
  const found = differences({ saved, live, nodes, restart: new Set(), created: new Set() });
  return keysOf(found).some((key) => {
    const [then, now] = [objectOf(saved.get(key)), objectOf(live.get(key))];
    if (key.startsWith(LEASES) && then === undefined)
      return objectOf<Lease>(live.get(key))?.spec?.renewTime === undefined;
    if (then === undefined || now === undefined) return true;
    const lasting = (object: KubeObject) => ({
      ...object,
      metadata: { ...object.metadata, managedFields: [] },
      ...(HAS_DERIVED_STATUS.test(key) && { status: {} }),
    });
    return !isDeepStrictEqual(lasting(then), lasting(now));
  });
}

/**
 * Returns the write that sets `deletionTimestamp` on an object with finalizers, as the API server does on a
 * delete request. Operators keep reconciling an object until they see that timestamp.
 */
export function deletionMark(key: string, stored: Stored, deletionTimestamp: string): Change[] {
  const object = objectOf(stored);
  if (object === undefined || (object.metadata.finalizers ?? []).length === 0) return [];
  if (object.metadata.deletionTimestamp !== undefined) return [];
  const { generation } = object.metadata;
  const marks = {
    deletionTimestamp,
    deletionGracePeriodSeconds: 0,
    generation: generation && generation + 1,
  };
  return [{ key, value: valueOf({ ...object, metadata: { ...object.metadata, ...marks } }) }];
}

export function eventChanges(saved: Objects, live: Objects): Change[] {
  return [
    ...under(EVENTS, live).flatMap(([key]) => (saved.has(key) ? [] : [{ key }])),
    ...under(EVENTS, saved).flatMap(([key, { value }]) =>
      live.get(key)?.value === value ? [] : [{ key, value }],
    ),
  ];
}

/**
 * Reports whether two values have the same uid. Values that cannot be parsed, such as encrypted ones, have no
 * known uid and are treated as the same object.
 */
function hasSameUid(then: Stored, now: Stored): boolean {
  return then.value === now.value || objectOf(then)?.metadata.uid === objectOf(now)?.metadata.uid;
}

/**
 * Reports whether this reset has already recreated the pod. A pod that was terminating in the save counts as
 * recreated even if it has disappeared since, so that it is restored only once.
 */
function isAlreadyRecreated(key: string, { saved, live, created }: Comparison): boolean {
  const [then, now] = [podOf(saved.get(key))?.metadata, podOf(live.get(key))?.metadata];
  if (!created.has(key)) return false;
  if (now === undefined) return then?.deletionTimestamp !== undefined;
  return now.uid === then?.uid && now.deletionTimestamp === then.deletionTimestamp;
}

/** Reports whether the pod can keep running, because its containers are unchanged since the save. RESET-2 */
function keepsRunning(key: string, { saved, live, restart }: Comparison): boolean {
  const [then, now] = [podOf(saved.get(key)), podOf(live.get(key))];
  if (then === undefined || now === undefined || (restart.has(key) && !isPodTerminal(then))) return false;
  const restarts = ({ status }: Pod) =>
    (status?.containerStatuses ?? []).reduce((sum, { restartCount }) => sum + restartCount, 0);
  return (
    then.metadata.uid === now.metadata.uid &&
    then.metadata.deletionTimestamp === now.metadata.deletionTimestamp &&
    isDeepStrictEqual(then.spec, now.spec) &&
    isPodTerminal(then) === isPodTerminal(now) &&
    (isPodReady(now) || !isPodReady(then)) &&
    restarts(now) <= restarts(then)
  );
}

/**
 * Returns the write that restores an object that still exists, or an empty list if the object needs no
 * change.
 */
function amendment(key: string, then: Stored, now: Stored, nodes: ReadonlySet<string>): Change[] {
  if (then.value === now.value && !key.startsWith(NODES)) return [];
  const [saved, live] = [objectOf(then), objectOf(now)];
  const merged = saved && live && withReports(key, saved, live, nodes);
  if (merged === undefined) return [{ key, value: then.value }];
  const value = valueOf(merged);
  // Managed fields are ignored, because each status update changes their timestamps.
  const [wanted, found] = [objectOf({ value }), live].map((one) => ({
    ...one,
    metadata: { ...one?.metadata, managedFields: [] },
  }));
  return isDeepStrictEqual(wanted, found) ? [] : [{ key, value, ifRevision: now.revision }];
}

/**
 * Returns a copy of the saved object in which fields reported by running components, such as a pod's status,
 * have their live values (RESET-2). Returns undefined if the object has no such fields.
 */
function withReports(
  key: string,
  saved: KubeObject,
  live: KubeObject,
  nodes: ReadonlySet<string>,
): object | undefined {
  // Its annotations describe the running controllers.
  if (key === `${LEASES}kube-system/kube-controller-manager`) return live;
  // Keep the Lease's live spec, because the current leader would exit if it saw a different holder there.
  if (key.startsWith(LEASES)) return { ...saved, spec: (live as Lease).spec };
  // Endpoints have to match the current pod IPs.
  if (followsPods(saved) && followsPods(live)) return live;
  if (key.startsWith(PODS))
    return (saved as Pod).spec.nodeName === undefined
      ? undefined
      : { ...saved, status: (live as Pod).status };
  if (!key.startsWith(NODES)) return undefined;
  const { conditions, addresses, daemonEndpoints, nodeInfo, images, volumesInUse } =
    (live as Node).status ?? {};
  const reports = { conditions, addresses, daemonEndpoints, nodeInfo, images, volumesInUse };
  return {
    ...withoutDeadNodeTaints(saved as Node, nodes),
    status: { ...(saved as Node).status, ...reports },
  };
}

function followsPods({ kind, metadata: { labels = {} } }: KubeObject): boolean {
  if (kind === 'Endpoints') return labels['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller';
  return (
    kind === 'EndpointSlice' &&
    labels['endpointslice.kubernetes.io/managed-by'] === 'endpointslice-controller.k8s.io'
  );
}

/**
 * Returns the writes that remove deleted pods from EndpointSlices. The controller that does this is stopped
 * during a reset, so recreated pods would otherwise resolve their peers' names to old addresses, and may
 * cache them.
 */
export function withoutStaleEndpoints(live: Objects): Change[] {
  return under(SLICES, live).flatMap(([key, stored]) => {
    const slice = objectOf<EndpointSlice>(stored);
    if (slice === undefined || !followsPods(slice)) return [];
    const endpoints = slice.endpoints?.filter(({ targetRef }) =>
      live.has(`${PODS}${targetRef?.namespace}/${targetRef?.name}`),
    );
    if (endpoints?.length === slice.endpoints?.length) return [];
    return [{ key, value: valueOf({ ...slice, endpoints }), ifRevision: stored.revision }];
  });
}

/**
 * Returns the write that removes the condition `NetworkUnavailable`, which a CNI plugin has set, from a live
 * Node.
 */
export function withoutNetworkCondition(key: string, live: Objects): Change[] {
  const node = nodeOf(live.get(key));
  if (node === undefined) return [];
  const conditions = node.status?.conditions?.filter(({ type }) => type !== 'NetworkUnavailable');
  return [{ key, value: valueOf({ ...node, status: { ...node.status, conditions } }) }];
}

const DEAD_NODE_TAINTS = new Set([
  'node.kubernetes.io/not-ready',
  'node.kubernetes.io/unreachable',
  'kubelab.dev/stopping',
]);

/** Removes the taints that mark a node as dead, because all of the lab's nodes are running after a reset. */
function withoutDeadNodeTaints(node: Node, nodes: ReadonlySet<string>): Node {
  const taints = node.spec?.taints?.filter(({ key }) => !DEAD_NODE_TAINTS.has(key));
  if (!nodes.has(node.metadata.name) || taints?.length === node.spec?.taints?.length) return node;
  return { ...node, spec: { ...node.spec, taints: taints?.length === 0 ? undefined : taints } };
}

/**
 * Returns the value to store for a recreated object. A pod's status is reset as if the pod had just been
 * bound, because its containers are gone.
 */
function recreated(key: string, stored: Stored, nodes: ReadonlySet<string>): string {
  const node = key.startsWith(NODES) ? nodeOf(stored) : undefined;
  if (node !== undefined) return valueOf(withoutDeadNodeTaints(node, nodes));
  const pod = key.startsWith(PODS) ? podOf(stored) : undefined;
  if (pod === undefined || isPodTerminal(pod) || pod.status?.containerStatuses === undefined)
    return stored.value;
  const { qosClass, resourceClaimStatuses, extendedResourceClaimStatus } = pod.status;
  // Keep the conditions of readiness gates, because their controllers might not set them again.
  const kept = new Set([
    'PodScheduled',
    ...(pod.spec.readinessGates ?? []).map((gate) => gate.conditionType),
  ]);
  const conditions = pod.status.conditions?.filter(({ type }) => kept.has(type));
  const status = {
    phase: 'Pending',
    conditions,
    qosClass,
    resourceClaimStatuses,
    extendedResourceClaimStatus,
  };
  return valueOf({ ...pod, status });
}

/** Returns the keys of the saved pods that mount a lab volume with one of these handles. */
export function podsUsing(saved: Objects, handles: Pick<ReadonlySet<string>, 'has'>): string[] {
  const claims = new Set(
    under(VOLUMES, saved).flatMap(([, stored]) => {
      const { csi, claimRef } = objectOf<PersistentVolume>(stored)?.spec ?? {};
      return handles.has(csi?.volumeHandle ?? '') ? [`${claimRef?.namespace}/${claimRef?.name}`] : [];
    }),
  );
  return podsWhere(saved, ({ metadata, spec }) =>
    (spec.volumes ?? []).some(({ name, persistentVolumeClaim, ephemeral }) => {
      const claim = ephemeral === undefined ? persistentVolumeClaim?.claimName : `${metadata.name}-${name}`;
      return claims.has(`${metadata.namespace}/${claim}`);
    }),
  );
}

export function podsWhere(objects: Objects, matches: (pod: Pod) => boolean): string[] {
  return under(PODS, objects).flatMap(([key, stored]) => {
    const pod = podOf(stored);
    return pod !== undefined && matches(pod) ? [key] : [];
  });
}

/**
 * Returns the ready endpoints of all Services. `pair` identifies the Service and the pod, and `pod` is the
 * pod's key.
 */
export function readyEndpoints(
  objects: Objects,
): { readonly pair: string; readonly pod: string; readonly ip: string }[] {
  return under(SLICES, objects).flatMap(([, stored]) => {
    const slice = objectOf<EndpointSlice>(stored);
    if (slice === undefined || !followsPods(slice)) return [];
    return (slice.endpoints ?? []).flatMap(({ conditions, targetRef, addresses: [ip = ''] }) => {
      const pod = `${PODS}${targetRef?.namespace}/${targetRef?.name}`;
      return conditions?.ready === true
        ? [{ pair: `${slice.metadata.ownerReferences?.[0]?.name} ${pod}`, pod, ip }]
        : [];
    });
  });
}
