/**
 * Decides how long a pod may stay on a node with NoExecute taints. If the pod does not tolerate one of them,
 * it is evicted at once. Otherwise the shortest `tolerationSeconds` applies, and without one the pod stays.
 *
 * In Kubernetes: `getMinTolerationTime` in pkg/controller/tainteviction/taint_eviction.go.
 */
import { type Taint, tolerates, type Toleration } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

type CachedTaint = Cached<Taint>;
type CachedToleration = Cached<Toleration>;

/**
 * How long a pod may stay on its node: `now` (evict it immediately), `forever`, or a duration in ms from when
 * the pod was first seen with these taints.
 */
export type Stay = 'now' | 'forever' | { readonly ms: number };

/** Returns how long a pod with these tolerations may stay on a node with these NoExecute taints. */
export function stayUnder(taints: readonly CachedTaint[], tolerations: readonly CachedToleration[]): Stay {
  let shortestMs = Number.POSITIVE_INFINITY;
  for (const taint of taints) {
    if (taint.effect !== 'NoExecute') continue;
    // Only the first toleration that matches a taint counts.
    const first = tolerations.find((toleration) => tolerates(toleration, taint));
    if (first === undefined) return 'now';
    if (first.tolerationSeconds !== undefined)
      shortestMs = Math.min(shortestMs, Math.max(0, first.tolerationSeconds * 1000));
  }
  return shortestMs === Number.POSITIVE_INFINITY ? 'forever' : { ms: shortestMs };
}

export function hasNoExecute(taints: readonly CachedTaint[] | undefined): boolean {
  return (taints ?? []).some(({ effect }) => effect === 'NoExecute');
}
