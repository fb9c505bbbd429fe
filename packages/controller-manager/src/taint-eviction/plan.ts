import { type Taint, tolerates, type Toleration } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

type CachedTaint = Cached<Taint>;
type CachedToleration = Cached<Toleration>;

/** How long a pod may stay: `now` = not at all, `forever`, or a time in ms from when it was first seen with these taints. */
export type Stay = 'now' | 'forever' | { readonly ms: number };

/** The consequence of a node's NoExecute taints for a pod with these tolerations (upstream's `getMinTolerationTime`). */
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
  if (shortestMs === Number.POSITIVE_INFINITY) return 'forever';
  return shortestMs === 0 ? 'now' : { ms: shortestMs };
}

export function hasNoExecute(taints: readonly CachedTaint[] | undefined): boolean {
  return (taints ?? []).some(({ effect }) => effect === 'NoExecute');
}
