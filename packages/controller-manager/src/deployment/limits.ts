import { type Deployment, scaledValue } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

export type CachedDeployment = Cached<Deployment>;

const DEFAULT_SHARE = '25%';

export function wantedReplicas(deployment: CachedDeployment): number {
  return deployment.spec.replicas ?? 1;
}

export function isRolling(deployment: CachedDeployment): boolean {
  return deployment.spec.strategy?.type !== 'Recreate';
}

/** Returns `maxSurge` and `maxUnavailable` as absolute pod counts (upstream's `ResolveFenceposts`). */
export function rolloutLimits(deployment: CachedDeployment): { maxSurge: number; maxUnavailable: number } {
  const replicas = wantedReplicas(deployment);
  if (!isRolling(deployment)) return { maxSurge: 0, maxUnavailable: 0 };
  const { maxSurge: surge, maxUnavailable: unavailable } = deployment.spec.strategy?.rollingUpdate ?? {};
  const maxSurge = scaledValue(surge ?? DEFAULT_SHARE, replicas, 'up') ?? 0;
  const maxUnavailable = scaledValue(unavailable ?? DEFAULT_SHARE, replicas, 'down') ?? 0;
  // If both limits round to zero, the rollout could never progress, so allow one pod to be unavailable.
  if (maxSurge === 0 && maxUnavailable === 0) return { maxSurge, maxUnavailable: Math.min(1, replicas) };
  return { maxSurge, maxUnavailable: Math.min(maxUnavailable, replicas) };
}

/** Returns `progressDeadlineSeconds` in milliseconds, or undefined if the rollout has no deadline. */
export function progressDeadlineMs(deployment: CachedDeployment): number | undefined {
  const seconds = deployment.spec.progressDeadlineSeconds;
  return seconds === undefined || seconds === 2 ** 31 - 1 ? undefined : seconds * 1000;
}
