import type { Node } from '@kubelab/api';
import type { ClusterObjects, FilterPlugin } from '../core/framework.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { clusterOf } from './fixtures.ts';

export type Placed = readonly [Node, ...PodInfo[]];

/** Node name → why it was rejected, without entries for feasible nodes. `*` means that the pod was rejected for all nodes. */
export function run(
  plugin: FilterPlugin,
  incoming: PodInfo,
  nodes: readonly Placed[],
  objects?: Partial<ClusterObjects>,
) {
  const cluster = clusterOf(nodes, objects);
  const check = plugin.filter(incoming, cluster);
  if (check === undefined) return {};
  if (typeof check !== 'function') return { '*': check.reasons.join() };
  const reasons: Record<string, string> = {};
  for (const each of cluster.nodes) {
    const rejection = check(each);
    if (rejection !== undefined) reasons[each.name] = rejection.reasons.join();
  }
  return reasons;
}
