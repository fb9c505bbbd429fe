import { type DeploymentCondition, type DeploymentStatus, getCondition, transitionTime } from '@kubelab/api';
import { rfc3339 } from '@kubelab/component-base';
import { type Named, sum, timeMs, withoutZeros } from '../shared/objects.ts';
import type { CachedSet } from './draft.ts';
import { progressDeadlineMs, rolloutLimits, type CachedDeployment, wantedReplicas } from './limits.ts';

type Conditions = readonly DeploymentCondition[];
/** The ReplicaSet with the current template, which may be about to be created. */
type NewSet = Named & Pick<CachedSet, 'status'>;

export const reasons = {
  newSetCreated: 'NewReplicaSetCreated',
  newSetFound: 'FoundNewReplicaSet',
  updated: 'ReplicaSetUpdated',
  available: 'NewReplicaSetAvailable',
  timedOut: 'ProgressDeadlineExceeded',
  createFailed: 'ReplicaSetCreateError',
  paused: 'DeploymentPaused',
  resumed: 'DeploymentResumed',
} as const;

/**
 * Computes the replica counts across all ReplicaSets, and the resulting `Available` condition. Other
 * conditions are unchanged.
 */
export function countStatus(
  deployment: CachedDeployment,
  newSet: CachedSet | undefined,
  sets: readonly CachedSet[],
  nowMs: number,
): DeploymentStatus {
  const available = sum(sets, (set) => set.status?.availableReplicas ?? 0);
  const wantedTotal = sum(sets, (set) => set.spec.replicas ?? 1);
  const old = (deployment.status?.conditions ?? []).map((condition) => ({ ...condition }));
  const enough = available >= wantedReplicas(deployment) - rolloutLimits(deployment).maxUnavailable;
  const availability = enough
    ? { status: 'True', reason: 'MinimumReplicasAvailable', message: 'Deployment has minimum availability.' }
    : {
        status: 'False',
        reason: 'MinimumReplicasUnavailable',
        message: 'Deployment does not have minimum availability.',
      };
  return {
    observedGeneration: deployment.metadata.generation ?? 0,
    ...withoutZeros({
      replicas: sum(sets, (set) => set.status?.replicas ?? 0),
      updatedReplicas: newSet?.status?.replicas ?? 0,
      readyReplicas: sum(sets, (set) => set.status?.readyReplicas ?? 0),
      availableReplicas: available,
      unavailableReplicas: Math.max(0, wantedTotal - available),
    }),
    terminatingReplicas: sum(sets, (set) => set.status?.terminatingReplicas ?? 0),
    ...(deployment.status?.collisionCount === undefined
      ? {}
      : { collisionCount: deployment.status.collisionCount }),
    conditions: withCondition(old, { type: 'Available', ...availability }, nowMs),
  };
}

export function progressing(status: 'True' | 'False' | 'Unknown', reason: string, message: string) {
  return { type: 'Progressing', status, reason, message };
}

/**
 * Sets a condition. An existing condition with the same status and reason is left unchanged, unless
 * `evenIfSame` is set. `lastTransitionTime` only changes when the status does.
 */
export function withCondition(
  conditions: Conditions,
  next: Pick<DeploymentCondition, 'type' | 'status' | 'reason' | 'message'>,
  nowMs: number,
  { evenIfSame = false } = {},
): DeploymentCondition[] {
  const old = getCondition(conditions, next.type);
  if (old?.status === next.status && old.reason === next.reason && !evenIfSame) return [...conditions];
  const nowText = rfc3339(nowMs);
  const lastTransitionTime = transitionTime(old, next.status, nowText);
  const others = conditions.filter(({ type }) => type !== next.type);
  return [...others, { ...next, lastUpdateTime: nowText, lastTransitionTime }];
}

export function isComplete(deployment: CachedDeployment, status: DeploymentStatus): boolean {
  const wanted = wantedReplicas(deployment);
  return (
    (status.updatedReplicas ?? 0) === wanted &&
    (status.replicas ?? 0) === wanted &&
    (status.availableReplicas ?? 0) === wanted
  );
}

function isProgressing(deployment: CachedDeployment, status: DeploymentStatus): boolean {
  const old = deployment.status ?? {};
  const outdated = (of: typeof old) => (of.replicas ?? 0) - (of.updatedReplicas ?? 0);
  return (
    (status.updatedReplicas ?? 0) > (old.updatedReplicas ?? 0) ||
    outdated(status) < outdated(old) ||
    (status.readyReplicas ?? 0) > (old.readyReplicas ?? 0) ||
    (status.availableReplicas ?? 0) > (old.availableReplicas ?? 0)
  );
}

/**
 * Updates the `Progressing` and `ReplicaFailure` conditions of a rollout (upstream's `syncRolloutStatus`).
 */
export function withProgress(
  deployment: CachedDeployment,
  status: DeploymentStatus,
  newSet: NewSet | undefined,
  sets: readonly CachedSet[],
  nowMs: number,
): DeploymentStatus {
  let conditions: Conditions = status.conditions ?? [];
  const current = getCondition(conditions, 'Progressing');
  const wasComplete = status.replicas === status.updatedReplicas && current?.reason === reasons.available;
  const about =
    newSet === undefined
      ? `Deployment "${deployment.metadata.name}"`
      : `ReplicaSet "${newSet.metadata.name}"`;
  if (progressDeadlineMs(deployment) === undefined) {
    conditions = conditions.filter(({ type }) => type !== 'Progressing');
  } else if (!wasComplete) {
    if (isComplete(deployment, status)) {
      const done = progressing('True', reasons.available, `${about} has successfully progressed.`);
      conditions = withCondition(conditions, done, nowMs);
    } else if (isProgressing(deployment, status)) {
      const going = progressing('True', reasons.updated, `${about} is progressing.`);
      conditions = withCondition(conditions, going, nowMs, { evenIfSame: true });
    } else if (isTimedOut(deployment, current, nowMs)) {
      const stuck = progressing('False', reasons.timedOut, `${about} has timed out progressing.`);
      conditions = withCondition(conditions, stuck, nowMs);
    }
  }
  return { ...status, conditions: withReplicaFailure(conditions, newSet, sets, nowMs) };
}

function withReplicaFailure(
  conditions: Conditions,
  newSet: NewSet | undefined,
  sets: readonly CachedSet[],
  nowMs: number,
): DeploymentCondition[] {
  const failure = [newSet, ...sets]
    .map((set) => getCondition(set?.status?.conditions, 'ReplicaFailure'))
    .find((found) => found !== undefined);
  if (failure === undefined) return conditions.filter(({ type }) => type !== 'ReplicaFailure');
  const { status, reason, message } = failure;
  return withCondition(conditions, { type: 'ReplicaFailure', status, reason, message }, nowMs);
}

function isTimedOut(
  deployment: CachedDeployment,
  current: DeploymentCondition | undefined,
  nowMs: number,
): boolean {
  if (current === undefined || current.reason === reasons.available) return false;
  if (current.reason === reasons.timedOut) return true;
  const deadlineMs = progressDeadlineMs(deployment);
  return deadlineMs !== undefined && timeMs(current.lastUpdateTime) + deadlineMs < nowMs;
}

/**
 * Returns the time in ms until a rollout exceeds its progress deadline, or undefined if no deadline is
 * pending.
 */
export function msUntilStuck(
  deployment: CachedDeployment,
  status: DeploymentStatus,
  nowMs: number,
): number | undefined {
  const deadlineMs = progressDeadlineMs(deployment);
  const current = getCondition(status.conditions, 'Progressing');
  if (deadlineMs === undefined || current === undefined || isComplete(deployment, status)) return undefined;
  if (current.reason === reasons.timedOut || current.reason === reasons.available) return undefined;
  return Math.max(0, timeMs(current.lastUpdateTime) + deadlineMs - nowMs) + 1000;
}

/**
 * Records in `Progressing` that the Deployment was paused or resumed, so that the pause does not count
 * towards the deadline.
 */
export function withPause(deployment: CachedDeployment, conditions: Conditions, nowMs: number): Conditions {
  const current = getCondition(conditions, 'Progressing');
  if (progressDeadlineMs(deployment) === undefined || current?.reason === reasons.timedOut) return conditions;
  const isPaused = deployment.spec.paused === true;
  if (isPaused && current?.reason !== reasons.paused) {
    const paused = progressing('Unknown', reasons.paused, 'Deployment is paused');
    return withCondition(conditions, paused, nowMs);
  }
  if (!isPaused && current?.reason === reasons.paused) {
    const resumed = progressing('Unknown', reasons.resumed, 'Deployment is resumed');
    return withCondition(conditions, resumed, nowMs);
  }
  return conditions;
}
