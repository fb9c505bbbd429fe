/** Implements the rolling update, which scales the new ReplicaSet up and the old ones down within `maxSurge` and `maxUnavailable` (K2). */
import { assert } from '@kubelab/component-base';
import { byCreation, sum } from '../shared/objects.ts';
import { availableReplicas, scaleTo, type SetDraft, totalReplicas } from './draft.ts';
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
 * Plans one step of the rollout. Old ReplicaSets are never scaled down in a pass that scales the new one up, so that both decisions are
 * based on the same status.
 */
export function planRolling(deployment: CachedDeployment, fresh: SetDraft, old: readonly SetDraft[]): void {
  const all = [...old, fresh];
  const wanted = wantedReplicas(deployment);
  const before = totalReplicas(all);
  const size = fresh.replicas > wanted ? wanted : newSetReplicas(deployment, fresh.replicas, before);
  if (size !== fresh.replicas) {
    scaleTo(fresh, deployment, size);
    const most = Math.max(before, wanted + rolloutLimits(deployment).maxSurge);
    assert(totalReplicas(all) <= most, 'K2', 'maxSurge');
    return;
  }
  scaleOldDown(
    deployment,
    fresh,
    old.filter((draft) => draft.replicas > 0),
  );
}

function scaleOldDown(deployment: CachedDeployment, fresh: SetDraft, old: readonly SetDraft[]): void {
  if (old.length === 0) return;
  // #region may-go
  const minAvailable = wantedReplicas(deployment) - rolloutLimits(deployment).maxUnavailable;
  // Each pod of the new set that is not available yet reduces the number of old pods that may be removed.
  const freshUnavailable = fresh.replicas - availableReplicas(fresh);
  const mayGo = totalReplicas([...old, fresh]) - minAvailable - freshUnavailable;
  if (mayGo <= 0) return;
  // #endregion

  const oldestFirst = old.toSorted((a, b) => byCreation(a.set, b.set));
  // Remove unavailable pods first, because that does not reduce availability and they could block the rollout.
  let left = mayGo;
  for (const draft of oldestFirst) {
    const broken = Math.max(0, draft.replicas - availableReplicas(draft));
    const gone = Math.min(left, broken);
    if (gone > 0) scaleTo(draft, deployment, draft.replicas - gone);
    left -= gone;
  }
  let spare = sum([...old, fresh], availableReplicas) - minAvailable;
  for (const draft of oldestFirst) {
    const gone = Math.min(draft.replicas, Math.max(0, spare));
    if (gone > 0) scaleTo(draft, deployment, draft.replicas - gone);
    spare -= gone;
  }
}
