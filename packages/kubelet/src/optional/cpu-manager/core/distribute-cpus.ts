/**
 * Spreads a CPU allocation evenly over several NUMA nodes if no single node has enough CPUs. Implements
 * upstream's `distribute-cpus-across-numa` option.
 */
import { type CpuSet, sorted } from '../../../core/cpu-set.ts';
import type { CpuTopology } from '../../topology-manager/core/cpu-topology.ts';
import { type CpuOrder, takeCpus } from './take-cpus.ts';

export interface Distribution {
  /** CPUs are only allocated in groups of this size, which is either the number of threads per core or 1. */
  readonly groupSize: number;
  readonly order: CpuOrder;
}

/** Throws if too few CPUs are free. */
export function distributeCpus(
  topology: CpuTopology,
  freeIds: CpuSet,
  count: number,
  { groupSize, order }: Distribution,
): CpuSet {
  const free = topology.filter(({ id }) => freeIds.has(id));
  if (count > free.length || count === 0 || count % groupSize !== 0)
    return takeCpus(topology, freeIds, count, order);
  const byNode = Map.groupBy(free, ({ numaNode }) => numaNode);
  const groupsFree = new Map([...byNode].map(([node, cpus]) => [node, Math.floor(cpus.length / groupSize)]));
  const shares = evenShares(groupsFree, count / groupSize);
  if (shares === undefined) return takeCpus(topology, freeIds, count, order);
  const taken = new Set<number>();
  for (const [node, groups] of shares) {
    const here = new Set(byNode.get(node)?.map(({ id }) => id));
    for (const id of takeCpus(topology, here, groups * groupSize, order)) taken.add(id);
  }
  return taken;
}

/**
 * Returns how many CPU groups to take from each NUMA node, or undefined if there is no solution. Uses as few
 * nodes as possible and spreads the groups evenly. Ties go to the choice that leaves the free CPUs most
 * balanced.
 */
function evenShares(
  groupsFree: ReadonlyMap<number, number>,
  count: number,
): ReadonlyMap<number, number> | undefined {
  const nodes = sorted(groupsFree.keys());
  for (let size = 1; size <= Math.min(nodes.length, count); size++) {
    const even = Math.floor(count / size);
    const remainder = count % size;
    let best: { readonly shares: ReadonlyMap<number, number>; readonly unevenness: number } | undefined;
    for (const chosen of combinations(nodes, size)) {
      if (chosen.some((node) => (groupsFree.get(node) ?? 0) < even)) continue;
      for (const withMore of combinations(chosen, remainder)) {
        const shares = new Map(chosen.map((node) => [node, even + (withMore.includes(node) ? 1 : 0)]));
        const left = nodes.map((node) => (groupsFree.get(node) ?? 0) - (shares.get(node) ?? 0));
        if (left.some((groups) => groups < 0)) continue;
        const unevenness = variance(left);
        if (best === undefined || unevenness < best.unevenness) best = { shares, unevenness };
      }
    }
    if (best !== undefined) return best.shares;
  }
  return undefined;
}

function* combinations(items: readonly number[], size: number): Generator<readonly number[]> {
  if (size === 0) return void (yield []);
  for (const [i, first] of items.entries())
    for (const rest of combinations(items.slice(i + 1), size - 1)) yield [first, ...rest];
}

function variance(numbers: readonly number[]): number {
  const mean = numbers.reduce((sum, number) => sum + number, 0) / numbers.length;
  return numbers.reduce((sum, number) => sum + (number - mean) ** 2, 0);
}
