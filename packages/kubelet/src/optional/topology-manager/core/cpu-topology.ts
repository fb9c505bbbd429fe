/** A CPU in the node's topology: a thread of a core, which belongs to a socket and a NUMA node. */
export interface Cpu {
  readonly id: number;
  /** Identifies this CPU's core, by the lowest id among the core's threads. */
  readonly core: number;
  readonly socket: number;
  readonly numaNode: number;
}

export type CpuTopology = readonly Cpu[];

/** The topology levels by which CPUs can be grouped. */
export type Level = 'core' | 'socket' | 'numaNode';

export function countOf(topology: CpuTopology, level: Level): number {
  return new Set(topology.map((cpu) => cpu[level])).size;
}

export function threadsPerCore(topology: CpuTopology): number {
  return Math.max(1, Math.floor(topology.length / Math.max(1, countOf(topology, 'core'))));
}

/**
 * Returns a topology with one socket, one NUMA node and one thread per core. Used for nodes that declare more
 * CPUs than the machine has.
 */
export function flatTopology(count: number): CpuTopology {
  return Array.from({ length: count }, (_, id) => ({ id, core: id, socket: 0, numaNode: 0 }));
}
