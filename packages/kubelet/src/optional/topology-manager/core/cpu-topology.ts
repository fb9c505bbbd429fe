/** Where the CPUs of a node are: each is a thread of a core, which is on a socket and near the memory of a NUMA node. */
export interface Cpu {
  readonly id: number;
  /** The lowest id of its core's threads. */
  readonly core: number;
  readonly socket: number;
  readonly numaNode: number;
}

export type CpuTopology = readonly Cpu[];

/** What CPUs have in common. */
export type Level = 'core' | 'socket' | 'numaNode';

export function countOf(topology: CpuTopology, level: Level): number {
  return new Set(topology.map((cpu) => cpu[level])).size;
}

export function threadsPerCore(topology: CpuTopology): number {
  return Math.max(1, Math.floor(topology.length / Math.max(1, countOf(topology, 'core'))));
}

/** CPUs without any structure, for nodes that have more of them than the machine. */
export function flatTopology(count: number): CpuTopology {
  return Array.from({ length: count }, (_, id) => ({ id, core: id, socket: 0, numaNode: 0 }));
}
