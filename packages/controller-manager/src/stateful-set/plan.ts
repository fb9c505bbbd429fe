import {
  isPodActive,
  isPodReady,
  isPodTerminal,
  isTerminating,
  scaledValue,
  type StatefulSetStatus,
} from '@kubelab/api';
import { assert } from '@kubelab/component-base';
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
): StatefulPlan {
  const none: StatefulPlan = { create: [], remove: [] };
  if (set.metadata.deletionTimestamp !== undefined) return none;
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
  if (plan.create.length === 0) plan.remove.push(...nextToUpdate(set, members, revisions, isHealthy));
  return plan;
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

function revisionFor(set: CachedStatefulSet, ordinal: number, revisions: Revisions): string {
  const isRolling = set.spec.updateStrategy?.type !== 'OnDelete';
  return isRolling && ordinal < partition(set) ? revisions.current : revisions.update;
}

/**
 * SS-3: a rolling update proceeds from the highest ordinal down, and never skips an unhealthy pod. It updates
 * one pod at a time, unless `maxUnavailable` allows more.
 */
function nextToUpdate(
  set: CachedStatefulSet,
  members: readonly Member[],
  revisions: Revisions,
  isHealthy: (pod: CachedPod) => boolean,
): CachedPod[] {
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {};
  if (type === 'OnDelete') return [];
  const isUnavailable = ({ pod }: Member) => pod === undefined || !isHealthy(pod);
  const isOutdated = ({ ordinal, pod }: Member) =>
    ordinal >= partition(set) &&
    pod !== undefined &&
    !isTerminating(pod) &&
    revisionOfPod(pod) !== revisions.update;
  const highestFirst = members.toReversed();
  const maxUnavailable = rollingUpdate?.maxUnavailable;
  if (maxUnavailable === undefined) {
    const next = highestFirst.find((member) => isOutdated(member) || isUnavailable(member));
    return next !== undefined && isOutdated(next) ? podsOf([next]) : [];
  }
  const most = Math.max(1, scaledValue(maxUnavailable, set.spec.replicas ?? 1, 'down') ?? 1);
  const budget = Math.max(0, most - members.filter(isUnavailable).length);
  const outdated = highestFirst.filter(isOutdated);
  if (set.spec.podManagementPolicy !== 'Parallel') return podsOf(outdated.slice(0, budget));
  // Unavailable pods are replaced regardless of the budget, because that costs no availability.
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
  const isOver =
    set.spec.updateStrategy?.type !== 'OnDelete' &&
    updated === wanted &&
    present.length === wanted &&
    ready.length === wanted;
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
    ...conditionsOf(set),
  };
  return pending.length === 0 ? { status } : { status, nextCheckMs: Math.min(...pending) };
}
