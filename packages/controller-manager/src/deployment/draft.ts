import type { ReplicaSet } from '@kubelab/api';
import { sum, type Cached } from '../shared/objects.ts';
import { rolloutLimits, type CachedDeployment, wantedReplicas } from './limits.ts';

export type CachedSet = Cached<ReplicaSet>;

export const REVISION = 'deployment.kubernetes.io/revision';
export const REVISION_HISTORY = 'deployment.kubernetes.io/revision-history';
/**
 * The annotation that records the Deployment's replica count when the ReplicaSet was last scaled. If the
 * current count differs, the user has scaled the Deployment.
 */
export const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas';
/**
 * The annotation that records `desired-replicas` plus the allowed surge, as of when the ReplicaSet was last
 * scaled. Proportional scaling is based on this value.
 */
export const MAX_REPLICAS = 'deployment.kubernetes.io/max-replicas';
export const POD_TEMPLATE_HASH = 'pod-template-hash';

/**
 * The planned state of one ReplicaSet. If it differs from `set` after planning, the ReplicaSet is changed
 * with one conditional update.
 */
export interface SetDraft {
  readonly set: CachedSet;
  replicas: number;
  annotations: Record<string, string>;
  minReadySeconds: number;
}

export function draftOf(set: CachedSet): SetDraft {
  return {
    set,
    replicas: set.spec.replicas ?? 1,
    annotations: { ...set.metadata.annotations },
    minReadySeconds: set.spec.minReadySeconds ?? 0,
  };
}

export function isChanged(draft: SetDraft): boolean {
  const before = draftOf(draft.set);
  return (
    before.replicas !== draft.replicas ||
    before.minReadySeconds !== draft.minReadySeconds ||
    Object.entries(draft.annotations).some(([key, value]) => before.annotations[key] !== value)
  );
}

/**
 * Scales a ReplicaSet, and records the Deployment's desired and maximum replica counts in the ReplicaSet's
 * annotations.
 */
export function scaleTo(draft: SetDraft, deployment: CachedDeployment, replicas: number): void {
  draft.replicas = replicas;
  Object.assign(draft.annotations, sizeAnnotations(deployment));
}

export function sizeAnnotations(deployment: CachedDeployment): Record<string, string> {
  const desired = wantedReplicas(deployment);
  return {
    [DESIRED_REPLICAS]: String(desired),
    [MAX_REPLICAS]: String(desired + rolloutLimits(deployment).maxSurge),
  };
}

export function totalReplicas(drafts: readonly SetDraft[]): number {
  return sum(drafts, (draft) => draft.replicas);
}

/**
 * Returns how many available pods will remain once the ReplicaSet has reached its planned size. Upstream uses
 * `status.availableReplicas` directly, which may count pods that are about to be deleted.
 */
export function availableAfterScaling(draft: SetDraft): number {
  return Math.min(draft.replicas, draft.set.status?.availableReplicas ?? 0);
}
