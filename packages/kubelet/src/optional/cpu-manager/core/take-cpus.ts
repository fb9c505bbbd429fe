/**
 * Chooses CPUs that are close together. It takes whole sockets and NUMA nodes if the request is large enough,
 * then whole cores, then single threads. The socket or core with the fewest free CPUs is filled first, to
 * keep the others free. Upstream: `cpumanager/cpu_assignment.go`.
 */
import type { CpuSet } from '../../../core/cpu-set.ts';
import { countOf, type Cpu, type CpuTopology, type Level } from '../../topology-manager/core/cpu-topology.ts';

/**
 * `packed` uses all threads of a core before moving to the next core. `spread` takes one thread from each
 * core first.
 */
export type CpuOrder = 'packed' | 'spread';

/** Takes `count` of the free CPUs. Throws if too few are free. */
export function takeCpus(
  topology: CpuTopology,
  freeIds: CpuSet,
  count: number,
  order: CpuOrder = 'packed',
): CpuSet {
  let free = topology.filter(({ id }) => freeIds.has(id));
  if (count > free.length)
    throw new Error(
      `not enough cpus available to satisfy request: requested=${count}, available=${free.length}`,
    );
  const taken = new Set<number>();
  const take = (cpus: readonly Cpu[]) => {
    for (const { id } of cpus) taken.add(id);
    free = free.filter(({ id }) => !taken.has(id));
  };
  const levels = levelsOf(topology);
  const sizes = new Map(levels.map((level) => [level, Map.groupBy(topology, (cpu) => cpu[level])]));
  for (const [depth, level] of levels.entries()) {
    if (level === 'core' && order === 'spread') continue;
    for (const cpus of groupByTopology(free, levels.slice(0, depth + 1))) {
      const isWhole = cpus.length === sizes.get(level)?.get(cpus[0]?.[level] ?? -1)?.length;
      if (isWhole && count - taken.size >= cpus.length) take(cpus);
    }
  }
  const rest = order === 'packed' ? groupByTopology(free, levels).flat() : spreadOverCores(free, levels);
  take(rest.slice(0, count - taken.size));
  return taken;
}

/**
 * Returns the topology levels from largest to smallest. The order varies, because a socket may contain
 * several NUMA nodes, or vice versa.
 */
function levelsOf(topology: CpuTopology): readonly Level[] {
  return countOf(topology, 'socket') >= countOf(topology, 'numaNode')
    ? ['numaNode', 'socket', 'core']
    : ['socket', 'numaNode', 'core'];
}

/**
 * Groups the CPUs by each topology level in turn, and returns the innermost groups. At each level, groups
 * with fewer CPUs come first.
 */
function groupByTopology(cpus: readonly Cpu[], [level, ...below]: readonly Level[]): Cpu[][] {
  if (level === undefined) return [cpus.toSorted((a, b) => a.id - b.id)];
  const places = [...Map.groupBy(cpus, (cpu) => cpu[level])];
  places.sort(([idA, a], [idB, b]) => a.length - b.length || idA - idB);
  return places.flatMap(([, inside]) => groupByTopology(inside, below));
}

/** Orders each socket's CPUs so that the first thread of every core comes before the second threads. */
function spreadOverCores(cpus: readonly Cpu[], levels: readonly Level[]): Cpu[] {
  const sockets = groupByTopology(cpus, levels.slice(0, levels.indexOf('socket') + 1));
  return sockets.flatMap((socket) => {
    const cores = groupByTopology(socket, ['core']);
    const threads = Math.max(0, ...cores.map(({ length }) => length));
    return Array.from({ length: threads }, (_, i) => cores.flatMap((core) => core[i] ?? [])).flat();
  });
}
