/**
 * Plans one step of a Deployment's rollout. A Deployment creates no pods itself. It has one ReplicaSet for
 * each version of its pod template, and changes their sizes.
 *
 * Start reading at `planDeployment`. If the Deployment is paused or has been scaled, it only resizes the
 * existing ReplicaSets. Otherwise it takes one step of the strategy, RollingUpdate (rolling.ts) or Recreate.
 * Nothing here does I/O: controller.ts writes the plan, and the resulting changes trigger the next step.
 *
 * In Kubernetes: `syncDeployment` in pkg/controller/deployment/deployment_controller.go.
 */
import {
  type DeploymentStatus,
  isPodTerminal,
  type NewObject,
  type Pod,
  type ReplicaSet,
} from '@kubelab/api';
import { sum, type Cached } from '../shared/objects.ts';
import {
  draftOf,
  isChanged,
  REVISION,
  scaleTo,
  type CachedSet,
  type SetDraft,
  totalReplicas,
} from './draft.ts';
import { isRolling, type CachedDeployment, wantedReplicas } from './limits.ts';
import { findNewSet, newReplicaSet, setsToForget, syncRevision } from './revision.ts';
import { newSetReplicas, planRolling } from './rolling.ts';
import { isScalingEvent, planScaling } from './scaling.ts';
import {
  countStatus,
  isComplete,
  msUntilStuck,
  progressing,
  reasons,
  withCondition,
  withPause,
  withProgress,
} from './status.ts';

export interface DeploymentView {
  readonly deployment: CachedDeployment;
  /** All ReplicaSets of the Deployment. */
  readonly sets: readonly CachedSet[];
  /**
   * Returns the pods of a ReplicaSet. Only the `Recreate` strategy needs this, because it waits until the old
   * pods are gone.
   */
  readonly podsOf: (set: CachedSet) => readonly Cached<Pod>[];
}

export interface DeploymentPlan {
  readonly create?: NewObject<ReplicaSet> & { metadata: { name: string } };
  readonly updates: readonly SetDraft[];
  readonly forget: readonly CachedSet[];
  /** The new value of the Deployment's annotation `deployment.kubernetes.io/revision`. */
  readonly revision?: string;
  readonly status: DeploymentStatus;
  readonly requeueAfterMs?: number;
}

/** Plans one step for a Deployment. The resulting ReplicaSet changes trigger the next pass. */
export function planDeployment(view: DeploymentView, nowMs: number): DeploymentPlan {
  const { deployment, sets } = view;
  const newSet = findNewSet(deployment, sets);
  const counted = countStatus(deployment, newSet, sets, nowMs);
  if (deployment.metadata.deletionTimestamp !== undefined)
    return { updates: [], forget: [], status: counted };

  const isPaused = deployment.spec.paused === true;
  const fresh = newSet === undefined ? undefined : draftOf(newSet);
  const oldSets = sets.filter((set) => set !== newSet);
  const old = oldSets.map(draftOf);
  const drafts = fresh === undefined ? old : [...old, fresh];
  if (fresh !== undefined) syncRevision(fresh, deployment, oldSets);
  let status: DeploymentStatus = {
    ...counted,
    conditions: [...withPause(deployment, counted.conditions ?? [], nowMs)],
  };
  let create: DeploymentPlan['create'];

  if (isPaused || isScalingEvent(deployment, drafts)) {
    planScaling(deployment, fresh, old);
  } else {
    if (fresh !== undefined) status = noteFound(status, fresh.set, nowMs);
    create = isRolling(deployment) ? planRollingUpdate(view, fresh, old) : planRecreate(view, fresh, old);
    if (create !== undefined) status = noteCreated(status, create.metadata.name, nowMs);
    status = withProgress(deployment, status, newSet ?? create, sets, nowMs);
  }

  const mayForget = isPaused || isComplete(deployment, status);
  const requeueAfterMs = msUntilStuck(deployment, status, nowMs);
  const revision = (create?.metadata.annotations ?? fresh?.annotations)?.[REVISION];
  return {
    ...(create === undefined ? {} : { create }),
    ...(revision === undefined ? {} : { revision }),
    updates: drafts.filter(isChanged),
    forget: mayForget ? setsToForget(deployment, oldSets) : [],
    status,
    ...(requeueAfterMs === undefined ? {} : { requeueAfterMs }),
  };
}

/**
 * Plans one step of a rolling update. `fresh` is the ReplicaSet with the Deployment's current template. If
 * there is none yet, this function returns the ReplicaSet to create.
 */
function planRollingUpdate(
  { deployment }: DeploymentView,
  fresh: SetDraft | undefined,
  old: readonly SetDraft[],
): DeploymentPlan['create'] {
  const oldSets = old.map((draft) => draft.set);
  if (fresh === undefined)
    return newReplicaSet(deployment, oldSets, newSetReplicas(deployment, 0, totalReplicas(old)));
  // Scales the new ReplicaSet up by one step, or scales the old ones down.
  planRolling(deployment, fresh, old);
  return undefined;
}

/**
 * Like `planRollingUpdate`, for the `Recreate` strategy, which creates no new pod until the last old one is
 * gone.
 */
function planRecreate(
  { deployment, podsOf }: DeploymentView,
  fresh: SetDraft | undefined,
  old: readonly SetDraft[],
): DeploymentPlan['create'] {
  const oldSets = old.map((draft) => draft.set);
  const standing = old.filter((draft) => draft.replicas > 0);
  for (const draft of standing) scaleTo(draft, deployment, 0);
  if (standing.length > 0 || hasRunningPods(oldSets, podsOf)) return undefined;
  if (fresh === undefined) return newReplicaSet(deployment, oldSets, wantedReplicas(deployment));
  if (fresh.replicas !== wantedReplicas(deployment)) scaleTo(fresh, deployment, wantedReplicas(deployment));
  return undefined;
}

function hasRunningPods(sets: readonly CachedSet[], podsOf: DeploymentView['podsOf']): boolean {
  if (sum(sets, (set) => set.status?.replicas ?? 0) > 0) return true;
  return sets.flatMap(podsOf).some((pod) => !isPodTerminal(pod));
}

/**
 * Adds a `Progressing` condition to report that an existing ReplicaSet was found. Does nothing if the status
 * already has a `Progressing` condition.
 */
function noteFound(status: DeploymentStatus, set: CachedSet, nowMs: number): DeploymentStatus {
  const conditions = status.conditions ?? [];
  if (conditions.some(({ type }) => type === 'Progressing')) return status;
  const found = progressing('True', reasons.newSetFound, `Found new replica set "${set.metadata.name}"`);
  return { ...status, conditions: withCondition(conditions, found, nowMs) };
}

function noteCreated(status: DeploymentStatus, name: string, nowMs: number): DeploymentStatus {
  const created = progressing('True', reasons.newSetCreated, `Created new replica set "${name}"`);
  return { ...status, conditions: withCondition(status.conditions ?? [], created, nowMs) };
}
