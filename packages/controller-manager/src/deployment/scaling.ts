/**
 * Scales a Deployment proportionally during a rollout or a pause, so that every ReplicaSet keeps its share of
 * the pods.
 */
import { compareText } from '@kubelab/component-base/text';
import { byCreation } from '../shared/objects.ts';
import {
  availableAfterScaling,
  DESIRED_REPLICAS,
  MAX_REPLICAS,
  scaleTo,
  type SetDraft,
  totalReplicas,
} from './draft.ts';
import { isRolling, rolloutLimits, type CachedDeployment, wantedReplicas } from './limits.ts';
import { byRevision } from './revision.ts';

/** Whether the user has scaled the Deployment since one of its sets was last scaled. */
export function isScalingEvent(deployment: CachedDeployment, drafts: readonly SetDraft[]): boolean {
  return drafts.some((draft) => {
    const desired = draft.set.metadata.annotations?.[DESIRED_REPLICAS];
    return draft.replicas > 0 && desired !== undefined && Number(desired) !== wantedReplicas(deployment);
  });
}

export function planScaling(
  deployment: CachedDeployment,
  fresh: SetDraft | undefined,
  old: readonly SetDraft[],
): void {
  const wanted = wantedReplicas(deployment);
  const only = activeOrLatest(fresh, old);
  if (only !== undefined) {
    scaleTo(only, deployment, wanted);
    return;
  }
  if (fresh !== undefined && isSaturated(deployment, fresh)) {
    for (const draft of old) if (draft.replicas > 0) scaleTo(draft, deployment, 0);
    scaleTo(fresh, deployment, fresh.replicas);
    return;
  }
  if (isRolling(deployment)) scaleProportionally(deployment, fresh === undefined ? old : [...old, fresh]);
}

/**
 * Returns the ReplicaSet that should get all replicas. This is the active ReplicaSet, meaning the one that
 * has replicas. If none is active, it is the new ReplicaSet, or else the most recent old one. Returns
 * undefined if several are active.
 */
function activeOrLatest(fresh: SetDraft | undefined, old: readonly SetDraft[]): SetDraft | undefined {
  const all = fresh === undefined ? old : [...old, fresh];
  const active = all.filter((draft) => draft.replicas > 0);
  if (active.length > 1) return undefined;
  return active[0] ?? fresh ?? old.toSorted((a, b) => byRevision(b.set, a.set))[0];
}

function isSaturated(deployment: CachedDeployment, fresh: SetDraft): boolean {
  const wanted = wantedReplicas(deployment);
  const desired = Number(fresh.set.metadata.annotations?.[DESIRED_REPLICAS] ?? Number.NaN);
  return fresh.replicas === wanted && desired === wanted && availableAfterScaling(fresh) === wanted;
}

function scaleProportionally(deployment: CachedDeployment, all: readonly SetDraft[]): void {
  const wanted = wantedReplicas(deployment);
  const active = all.filter((draft) => draft.replicas > 0);
  const allowed = wanted > 0 ? wanted + rolloutLimits(deployment).maxSurge : 0;
  const toAdd = allowed - totalReplicas(active);
  // Among ReplicaSets of the same size, scale up the newest first, and scale down the oldest first.
  const order = active.toSorted(
    (a, b) =>
      b.replicas - a.replicas ||
      (toAdd > 0 ? byCreation(b.set, a.set) : byCreation(a.set, b.set)) ||
      compareText(a.set.metadata.name, b.set.metadata.name),
  );
  let added = 0;
  for (const draft of order) {
    const share = toAdd === added ? 0 : proportion(deployment, draft, toAdd - added);
    added += share;
    scaleTo(draft, deployment, Math.max(0, draft.replicas + share));
  }
  const [largest] = order;
  // The remainder from rounding goes to the largest set.
  if (largest !== undefined) scaleTo(largest, deployment, Math.max(0, largest.replicas + toAdd - added));
}

/**
 * Returns this ReplicaSet's proportional share of `left`, the number of pods that remain to be added (or
 * removed, if negative).
 */
function proportion(deployment: CachedDeployment, draft: SetDraft, left: number): number {
  const wanted = wantedReplicas(deployment);
  if (wanted === 0) return -draft.replicas;
  const before = Number(draft.set.metadata.annotations?.[MAX_REPLICAS] ?? deployment.status?.replicas ?? 0);
  if (!(before > 0)) return 0;
  const after = wanted + rolloutLimits(deployment).maxSurge;
  const share = Math.round((draft.replicas * after) / before) - draft.replicas;
  return left > 0 ? Math.min(share, left) : Math.max(share, left);
}
