import { join } from 'node:path';
import { CpuAssignments } from '../cpu-manager/core/cpu-assignments.ts';
import { type CpuSet, formatCpuSet, isWithin } from '../../core/cpu-set.ts';
import { MemoryAssignments, type MemoryAmounts } from '../memory-manager/core/memory-assignments.ts';
import { takeCpus } from '../cpu-manager/core/take-cpus.ts';
import { machineTopology, type NodeCpus, nodeCpus } from './machine.ts';
import type { TopologySettings } from '../cpu-manager/settings.ts';
import { StateFile } from './state-file.ts';
import { TopologyManager, type TopologyManagerOptions } from './topology-manager.ts';

/** What the settings mean on this node. */
export interface NodeTopology {
  readonly settings: TopologySettings;
  readonly cpus: NodeCpus;
  readonly reservedCpus: CpuSet;
  /** Of the whole node: it is divided evenly among its NUMA nodes. */
  readonly memory: MemoryAmounts;
}

export interface NodeAmounts {
  readonly nodeName: string;
  /** By resource: cpu in thousandths, others in whole units. */
  readonly capacity: MemoryAmounts;
  /** Without what is reserved for the system, for Kubernetes and by eviction thresholds. */
  readonly allocatable: MemoryAmounts;
}

/** Throws if the settings do not fit the node. */
export async function nodeTopology(
  settings: TopologySettings,
  { nodeName, capacity, allocatable }: NodeAmounts,
): Promise<NodeTopology> {
  const cpus = nodeCpus(
    await machineTopology(),
    Math.max(1, Math.floor((capacity['cpu'] ?? 0) / 1000)),
    nodeName,
  );
  const all = new Set(cpus.topology.map(({ id }) => id));
  const count = Math.ceil(((capacity['cpu'] ?? 0) - (allocatable['cpu'] ?? 0)) / 1000);
  if (settings.cpus !== undefined && settings.reservedCpus === undefined && count === 0)
    throw new Error(
      'the static policy requires systemreserved.cpu + kubereserved.cpu to be greater than zero',
    );
  const reservedCpus = settings.reservedCpus ?? takeCpus(cpus.topology, all, count);
  if (!isWithin(reservedCpus, all))
    throw new Error(
      `--reserved-cpus: the node has the CPUs ${formatCpuSet(all)}, and not all of ${formatCpuSet(reservedCpus)}`,
    );
  if (settings.reservedMemory !== undefined)
    checkReservedMemory(settings.reservedMemory, { capacity, allocatable });
  return { settings, cpus, reservedCpus, memory: capacity };
}

function checkReservedMemory(
  reserved: ReadonlyMap<number, MemoryAmounts>,
  { capacity, allocatable }: Omit<NodeAmounts, 'nodeName'>,
): void {
  const kept = (capacity['memory'] ?? 0) - (allocatable['memory'] ?? 0);
  const total = [...reserved.values()].reduce((sum, amounts) => sum + (amounts['memory'] ?? 0), 0);
  if (total !== kept)
    throw new Error(
      `the total amount "${total}" of type "memory" is not equal to the value "${kept}" determined by Node Allocatable feature`,
    );
}

export type TopologyManagerDeps = Pick<
  TopologyManagerOptions,
  'runtime' | 'clock' | 'log' | 'containers' | 'isActive'
> & { readonly stateDir: string };

/** Undefined if all containers share everything. Throws if an earlier kubelet's state does not fit. */
export async function createTopologyManager(
  { settings, cpus, reservedCpus, memory }: NodeTopology,
  { stateDir, ...deps }: TopologyManagerDeps,
): Promise<TopologyManager | undefined> {
  const cpuFile = new StateFile<CpuAssignments['state']>(join(stateDir, 'cpu_manager_state'), 'CPU manager');
  const memoryFile = new StateFile<MemoryAssignments['state']>(
    join(stateDir, 'memory_manager_state'),
    'memory manager',
  );
  const cpuAssignments =
    settings.cpus === undefined
      ? undefined
      : new CpuAssignments(cpus.topology, reservedCpus, settings.cpus.options);
  const memoryAssignments =
    settings.reservedMemory === undefined
      ? undefined
      : new MemoryAssignments(memoryPerNode(cpus, memory, settings.reservedMemory));
  await cpuFile.load(cpuAssignments === undefined ? 'none' : 'static', (state) =>
    cpuAssignments?.restore(state),
  );
  await memoryFile.load(memoryAssignments === undefined ? 'None' : 'Static', (state) =>
    memoryAssignments?.restore(state),
  );
  if (cpuAssignments === undefined && memoryAssignments === undefined) return undefined;
  if (cpuAssignments !== undefined) await cpuFile.save(cpuAssignments.state);
  if (memoryAssignments !== undefined) await memoryFile.save(memoryAssignments.state);
  return new TopologyManager({
    ...deps,
    ...{ cpus, policy: settings.policy, isPodScope: settings.isPodScope },
    reconcileMs: settings.cpus?.reconcileMs ?? 0,
    cpuManager: cpuAssignments && { assignments: cpuAssignments, file: cpuFile },
    memoryManager: memoryAssignments && { assignments: memoryAssignments, file: memoryFile },
  });
}

function memoryPerNode(
  { topology }: NodeCpus,
  amounts: MemoryAmounts,
  reserved: ReadonlyMap<number, MemoryAmounts>,
) {
  const nodes = [...new Set(topology.map(({ numaNode }) => numaNode))];
  const types = Object.keys(amounts).filter((type) => type === 'memory' || type.startsWith('hugepages-'));
  const total = Object.fromEntries(
    types.map((type) => [type, Math.floor((amounts[type] ?? 0) / nodes.length)]),
  );
  return nodes.map((node) => ({ node, total, reserved: reserved.get(node) ?? {} }));
}
