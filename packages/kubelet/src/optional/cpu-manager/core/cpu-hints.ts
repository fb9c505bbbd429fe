import type { CpuSet } from '../../../core/cpu-set.ts';
import type { CpuTopology } from '../../topology-manager/core/cpu-topology.ts';
import {
  hasNode,
  maskOf,
  masksWithin,
  nodeCount,
  type NodeMask,
  type TopologyHint,
} from '../../topology-manager/core/hints.ts';

/** The sets of NUMA nodes that could provide `count` CPUs. `reusable` are the CPUs that must be reused from the pod's init containers. */
export function cpuHints(
  topology: CpuTopology,
  { free, reusable, count }: { readonly free: CpuSet; readonly reusable: CpuSet; readonly count: number },
): TopologyHint[] {
  const masks = masksWithin(maskOf(topology.map(({ numaNode }) => numaNode)));
  const cpusIn = (mask: NodeMask) => topology.filter(({ numaNode }) => hasNode(mask, numaNode));
  const fewest = Math.min(...masks.filter((mask) => cpusIn(mask).length >= count).map(nodeCount));
  return masks.flatMap((nodes) => {
    const here = cpusIn(nodes);
    const reused = here.filter(({ id }) => reusable.has(id)).length;
    const found = here.filter(({ id }) => free.has(id) || reusable.has(id)).length;
    if (reused < reusable.size || found < count) return [];
    return [{ nodes, isPreferred: nodeCount(nodes) === fewest }];
  });
}
