/** Decides which pods of a StatefulSet to create and delete, and computes its status. Pure. */
import {
  getCondition,
  isPodActive,
  isPodReady,
  isPodTerminal,
  isTerminating,
  scaledValue,
  setCondition,
  type StatefulSetStatus,
} from '@kubelab/api';
import { assert, rfc3339 } from '@kubelab/component-base';
import { conditionsOf } from '../shared/objects.ts';
import { msUntilAvailable, type CachedPod } from '../shared/pods.ts';
import { ordinalOf, revisionOfPod, type CachedStatefulSet } from './pod.ts';

export interface Revisions {
  /** Name of the revision that pods below the partition keep. */
  readonly current: string;
  /** Name of the revision of the current template. */
  readonly update: string;
}

export interface StatefulPlan {
  readonly create: readonly { readonly ordinal: number; readonly revision: string }[];
  readonly remove: readonly CachedPod[];
}

interface Member {
  readonly ordinal: number;
  readonly pod: CachedPod | undefined;
}

/**
 * Plans one pass (upstream's `updateStatefulSet`): creates missing pods in ascending order, removes surplus
 * ones in descending order, and then updates from the highest ordinal down. SS-2: `OrderedReady` handles one
 * pod at a time, and only when all lower ordinals are available. `Parallel` waits for other pods only during
 * updates.
 */
export function planStatefulSet(
  set: CachedStatefulSet,
  pods: readonly CachedPod[],
  revisions: Revisions,
  nowMs: number,
  usesMaxUnavailable = true,
): StatefulPlan {
  const none: StatefulPlan = { create: [], remove: [] };
  if (set.metadata.deletionTimestamp !== undefined) return none;

  // SS-4: Recreate deletes all old pods at once, whatever their health, and waits until they are gone.
  if (set.spec.updateStrategy?.type === 'Recreate') {
    const old = pods.filter((pod) => revisionOfPod(pod) !== revisions.update);
    if (old.length > 0) return { create: [], remove: old.filter((pod) => !isTerminating(pod)) };
  }

  const inOrder = set.spec.podManagementPolicy !== 'Parallel';
  const { members, surplus } = split(set, pods);
  const minReadySeconds = set.spec.minReadySeconds ?? 0;
  const isHealthy = (pod: CachedPod) =>
    isPodActive(pod) && msUntilAvailable(pod, minReadySeconds, nowMs) === 0;

  const plan = { create: [] as StatefulPlan['create'][number][], remove: [] as CachedPod[] };
  for (const { ordinal, pod } of members) {
    if (pod === undefined) plan.create.push({ ordinal, revision: revisionFor(set, ordinal, revisions) });
    else if (isPodTerminal(pod) && !isTerminating(pod)) plan.remove.push(pod);
    else if (isHealthy(pod)) continue;
    if (inOrder) return assertOneAtATime(plan);
  }
  const lowestUnhealthy = surplus.findLast((pod) => !isHealthy(pod));
  for (const pod of surplus) {
    if (isTerminating(pod)) {
      if (inOrder) return assertOneAtATime(plan);
      continue;
    }
    // An unhealthy surplus pod blocks the scale-down, unless it has the lowest ordinal of all unhealthy
    // surplus pods. That pod may be deleted.
    if (inOrder && !isHealthy(pod) && pod !== lowestUnhealthy) return assertOneAtATime(plan);
    plan.remove.push(pod);
    if (inOrder) return assertOneAtATime(plan);
  }
  if (plan.create.length > 0) return plan;

  const outdated = nextToUpdate(set, members, revisions, isHealthy, usesMaxUnavailable);
  return { create: [], remove: [...new Set([...plan.remove, ...outdated])] };
}

function assertOneAtATime(plan: StatefulPlan): StatefulPlan {
  assert(plan.create.length + plan.remove.length <= 1, 'SS-2');
  return plan;
}

/**
 * Splits the pods into `members` (each of the set's ordinals, with its pod if it exists) and `surplus` (the
 * other pods, highest ordinal first).
 */
function split(
  set: CachedStatefulSet,
  pods: readonly CachedPod[],
): { members: Member[]; surplus: CachedPod[] } {
  const { start, end } = ordinals(set);
  const byOrdinal = new Map<number, CachedPod>();
  for (const pod of pods) {
    const ordinal = ordinalOf(set, pod);
    if (ordinal !== undefined) byOrdinal.set(ordinal, pod);
  }
  const members: Member[] = [];
  for (let ordinal = start; ordinal < end; ordinal++) members.push({ ordinal, pod: byOrdinal.get(ordinal) });
  const surplus = [...byOrdinal]
    .filter(([ordinal]) => ordinal < start || ordinal >= end)
    .toSorted(([a], [b]) => b - a)
    .map(([, pod]) => pod);
  return { members, surplus };
}

export function ordinals(set: CachedStatefulSet): { start: number; end: number } {
  const start = set.spec.ordinals?.start ?? 0;
  return { start, end: start + (set.spec.replicas ?? 1) };
}

function partition(set: CachedStatefulSet): number {
  return (set.spec.ordinals?.start ?? 0) + (set.spec.updateStrategy?.rollingUpdate?.partition ?? 0);
}

function isRolling(set: CachedStatefulSet): boolean {
  return (set.spec.updateStrategy?.type ?? 'RollingUpdate') === 'RollingUpdate';
}

function revisionFor(set: CachedStatefulSet, ordinal: number, revisions: Revisions): string {
  return isRolling(set) && ordinal < partition(set) ? revisions.current : revisions.update;
}

/** Returns the pods that a rolling update replaces next (SS-3). */
function nextToUpdate(
  set: CachedStatefulSet,
  members: readonly Member[],
  revisions: Revisions,
  isHealthy: (pod: CachedPod) => boolean,
  usesMaxUnavailable: boolean,
): CachedPod[] {
  if (!isRolling(set)) return [];
  const isUnavailable = ({ pod }: Member) => pod === undefined || !isHealthy(pod);
  const isOutdated = ({ pod }: Member) =>
    pod !== undefined && !isTerminating(pod) && revisionOfPod(pod) !== revisions.update;
  const highestFirst = members.filter(({ ordinal }) => ordinal >= partition(set)).toReversed();

  // Without the feature, the update replaces one pod at a time and waits for each unhealthy pod above it.
  if (!usesMaxUnavailable) {
    const next = highestFirst.find((member) => isOutdated(member) || isUnavailable(member));
    return next !== undefined && isOutdated(next) ? podsOf([next]) : [];
  }

  const maxUnavailable = set.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  const most = Math.max(1, scaledValue(maxUnavailable, highestFirst.length, 'down') ?? 1);
  const budget = Math.max(0, most - highestFirst.filter(isUnavailable).length);

  // Only with `Parallel` does an update get here with unavailable pods. They are replaced regardless of the
  // budget, because that costs no availability.
  const outdated = highestFirst.filter(isOutdated);
  const working = outdated.filter((member) => !isUnavailable(member));
  return podsOf([...outdated.filter(isUnavailable), ...working.slice(0, budget)]);
}

function podsOf(members: readonly Member[]): CachedPod[] {
  return members.map(({ pod }) => pod).filter((pod) => pod !== undefined);
}

export interface StatefulStatus {
  readonly status: StatefulSetStatus;
  readonly nextCheckMs?: number;
}

export function statefulStatus(
  set: CachedStatefulSet,
  pods: readonly CachedPod[],
  revisions: Revisions,
  nowMs: number,
): StatefulStatus {
  const present = pods.filter((pod) => ordinalOf(set, pod) !== undefined);
  const minReadySeconds = set.spec.minReadySeconds ?? 0;
  const ready = present.filter((pod) => pod.status?.phase === 'Running' && isPodReady(pod));
  const waits = ready
    .map((pod) => msUntilAvailable(pod, minReadySeconds, nowMs))
    .filter((ms) => ms !== undefined);
  const pending = waits.filter((ms) => ms > 0);
  const alive = present.filter((pod) => !isTerminating(pod));
  const updated = alive.filter((pod) => revisionOfPod(pod) === revisions.update).length;
  const wanted = set.spec.replicas ?? 1;
  // A rollout is complete when every pod has the new revision and is ready. The new revision then becomes the
  // current one.
  const isOver = updated === wanted && present.length === wanted && ready.length === wanted;
  const currentRevision = isOver ? revisions.update : revisions.current;
  const status: StatefulSetStatus = {
    observedGeneration: set.metadata.generation ?? 0,
    replicas: present.length,
    readyReplicas: ready.length,
    availableReplicas: waits.length - pending.length,
    currentReplicas: alive.filter((pod) => revisionOfPod(pod) === currentRevision).length,
    updatedReplicas: updated,
    currentRevision,
    updateRevision: revisions.update,
    collisionCount: set.status?.collisionCount ?? 0,
    ...recreateConditions(set, present, revisions, isOver, nowMs),
  };
  return pending.length === 0 ? { status } : { status, nextCheckMs: Math.min(...pending) };
}

/** Returns the set's conditions. Only the Recreate strategy has one, which shows the phase of an update. */
function recreateConditions(
  set: CachedStatefulSet,
  pods: readonly CachedPod[],
  revisions: Revisions,
  isOver: boolean,
  nowMs: number,
): Pick<StatefulSetStatus, 'conditions'> {
  const kept = conditionsOf(set);
  if (set.spec.updateStrategy?.type !== 'Recreate') return kept;
  const progressing = (status: string, reason: string, message: string) => ({
    conditions: setCondition(
      kept.conditions,
      { type: 'Progressing', status, reason, message },
      rfc3339(nowMs),
    ),
  });

  if (pods.some((pod) => revisionOfPod(pod) !== revisions.update))
    return progressing('True', 'RecreateInProgress', 'Deleting old revision pods');

  const isUpdating = revisions.current !== revisions.update;
  if (isOver && (isUpdating || getCondition(kept.conditions, 'Progressing') !== undefined))
    return progressing('False', 'RecreateCompleted', 'All pods recreated successfully');
  return isUpdating
    ? progressing('True', 'RecreateInProgress', 'Waiting for new-revision pods to be created')
    : kept;
}
