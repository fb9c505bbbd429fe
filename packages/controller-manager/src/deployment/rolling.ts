/**
 * Plans a rolling update, which scales a Deployment's new ReplicaSet up and its old ones down. `maxSurge`
 * limits how many pods may exist beyond the desired number, and `maxUnavailable` limits how many of the
 * desired number may be unavailable (invariant DEP-2 in controller.ts).
 *
 * The functions only change drafts, which are the planned states of the ReplicaSets. The controller writes
 * them, and plans the next step when a ReplicaSet's status changes.
 *
 * In Kubernetes: `rolloutRolling` in pkg/controller/deployment/rolling.go.
 */
import { assert } from '@kubelab/component-base';
import { byCreation, sum } from '../shared/objects.ts';
import { availableAfterScaling, scaleTo, type SetDraft, totalReplicas } from './draft.ts';
import { rolloutLimits, type CachedDeployment, wantedReplicas } from './limits.ts';

// #region rollout
/** Returns how many replicas the new ReplicaSet may have now (upstream's `NewRSNewReplicas`). */
export function newSetReplicas(
  deployment: CachedDeployment,
  newReplicas: number,
  allReplicas: number,
): number {
  const wanted = wantedReplicas(deployment);
  const room = wanted + rolloutLimits(deployment).maxSurge - allReplicas;
  if (room <= 0) return newReplicas;
  return newReplicas + Math.min(room, wanted - newReplicas);
}
// #endregion

/**
 * Plans one step of the rollout. Old ReplicaSets are never scaled down in a pass that scales the new one up,
 * so that both decisions are based on the same status.
 */
export function planRolling(
  deployment: CachedDeployment,
  newSet: SetDraft,
  oldSets: readonly SetDraft[],
): void {
  const all = [...oldSets, newSet];
  const wanted = wantedReplicas(deployment);
  const totalBefore = totalReplicas(all);

  const size = newSet.replicas > wanted ? wanted : newSetReplicas(deployment, newSet.replicas, totalBefore);
  if (size !== newSet.replicas) {
    scaleTo(newSet, deployment, size);
    const totalMax = Math.max(totalBefore, wanted + rolloutLimits(deployment).maxSurge);
    assert(totalReplicas(all) <= totalMax, 'DEP-2', 'maxSurge');
    return;
  }

  scaleOldDown(
    deployment,
    newSet,
    oldSets.filter((draft) => draft.replicas > 0),
  );
}

/** Removes as many old pods as `maxUnavailable` allows, from the oldest ReplicaSet first. */
function scaleOldDown(deployment: CachedDeployment, newSet: SetDraft, oldSets: readonly SetDraft[]): void {
  if (oldSets.length === 0) return;

  // #region may-go
  const minAvailable = wantedReplicas(deployment) - rolloutLimits(deployment).maxUnavailable;
  // Each pod of the new set that is not available yet reduces the number of old pods that may be removed.
  const newUnavailable = newSet.replicas - availableAfterScaling(newSet);
  const removable = totalReplicas([...oldSets, newSet]) - minAvailable - newUnavailable;
  if (removable <= 0) return;
  // #endregion

  const oldestFirst = oldSets.toSorted((a, b) => byCreation(a.set, b.set));

  // Remove unavailable pods first, because that does not reduce availability and they could block the
  // rollout.
  let removableLeft = removable;
  for (const draft of oldestFirst) {
    const unavailable = Math.max(0, draft.replicas - availableAfterScaling(draft));
    const removed = Math.min(removableLeft, unavailable);
    if (removed > 0) scaleTo(draft, deployment, draft.replicas - removed);
    removableLeft -= removed;
  }

  // Then remove available pods, as long as `minAvailable` of them remain.
  let spareAvailable = sum([...oldSets, newSet], availableAfterScaling) - minAvailable;
  for (const draft of oldestFirst) {
    const removed = Math.min(draft.replicas, Math.max(0, spareAvailable));
    if (removed > 0) scaleTo(draft, deployment, draft.replicas - removed);
    spareAvailable -= removed;
  }
}
