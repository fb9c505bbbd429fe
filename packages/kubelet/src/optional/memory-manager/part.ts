/** Allocates memory for the containers of Guaranteed pods from as few NUMA nodes as possible. */
import { join } from 'node:path';
import { bytesOf, podQosClass, resourceAmounts } from '@kubelab/api';
import { formatCpuSet } from '../../core/cpu-set.ts';
import { parseReserved } from '../../core/node-status.ts';
import { exclusiveResizeProblem } from '../../core/resize.ts';
import type { PodContainer, PodObject } from '../../core/types.ts';
import { choiceOf } from '../../flags.ts';
import type { NodeFacts } from '../../machine/node-facts.ts';
import type { OptionalPart, PartContext } from '../part.ts';
import type { CpuTopology } from '../topology-manager/core/cpu-topology.ts';
import { topologyManagerIn } from '../topology-manager/part.ts';
import { StateFile } from '../topology-manager/state-file.ts';
import {
  type MemoryAmounts,
  MemoryAssignments,
  type MemoryManagerState,
  type MemoryRequest,
  type NumaMemory,
} from './core/memory-assignments.ts';

/**
 * Creates the memory manager. Throws if the flags or the saved state are invalid for this node. With the
 * `None` policy, it only checks the saved state.
 */
export async function createPart({
  facts,
  flags,
  folder,
  parts,
  runtime,
}: PartContext): Promise<OptionalPart> {
  const file = new StateFile<MemoryManagerState>(join(folder, 'memory_manager_state'), 'memory manager');
  if (choiceOf(flags, 'memory-manager-policy', ['None', 'Static']) === 'None') {
    await file.load('None');
    return {};
  }
  const { cpus, providers } = topologyManagerIn(parts);
  const reserved = parseReservedMemory(flags['reserved-memory']);
  // The total includes the hard eviction threshold, which a hollow node does not have.
  if (!runtime.isHollow) requireTotal(facts, reserved);
  const assignments = new MemoryAssignments(numaMemory(cpus.topology, facts, reserved));
  const commit = () => file.save(assignments.state);
  await file.load('Static', (state) => assignments.restore(state));
  await commit();
  providers.push({
    assignments,
    commit,
    hints: (pod, container) => assignments.hints(memoryRequest(pod, container.spec.name, [container])),
    podHints: (pod, containers) => assignments.hints(memoryRequest(pod, '', containers)),
    assign(pod, container, nodes) {
      assignments.assign(memoryRequest(pod, container.spec.name, [container]), nodes);
      return undefined;
    },
  });
  return {
    grant(pod, { name }) {
      const nodes = assignments.nodesOf(pod.metadata.uid, name);
      return nodes === undefined ? {} : { cpuset: { cpusetMems: formatCpuSet(nodes) } };
    },
    resizeProblem: (wanted, allocated) => exclusiveResizeProblem(wanted, allocated, 'memory'),
  };
}

/** Parses `0:memory=1Gi,hugepages-2Mi=64Mi;1:memory=512Mi`. */
export function parseReservedMemory(text: string): ReadonlyMap<number, MemoryAmounts> {
  return new Map(
    text
      .split(';')
      .filter((part) => part.trim() !== '')
      .map((part) => {
        const [, node = '', amounts = ''] = /^\s*(\d{1,2}):(.+)$/.exec(part) ?? [];
        if (node === '')
          throw new Error(`--reserved-memory: "${part}" is not in the form node:type=quantity`);
        return [Number(node), parseReserved('reserved-memory', amounts.split(','))];
      }),
  );
}

/** Throws if the sum of the per-NUMA-node reservations differs from the node's reserved memory. */
function requireTotal(facts: NodeFacts, reserved: ReadonlyMap<number, MemoryAmounts>): void {
  const kept = facts.size.memoryBytes - (facts.allocatable['memory'] ?? 0);
  const sum = [...reserved.values()].reduce((bytes, amounts) => bytes + (amounts['memory'] ?? 0), 0);
  if (sum !== kept)
    throw new Error(
      `the total amount "${sum}" of type "memory" is not equal to the value "${kept}" determined by Node Allocatable feature`,
    );
}

/** Divides the node's memory evenly among its NUMA nodes. */
function numaMemory(
  topology: CpuTopology,
  facts: NodeFacts,
  reserved: ReadonlyMap<number, MemoryAmounts>,
): NumaMemory[] {
  const nodes = [...new Set(topology.map(({ numaNode }) => numaNode))];
  const capacity = Object.entries(resourceAmounts(facts.quantities.capacity)).filter(([type]) =>
    isMemory(type),
  );
  const total = Object.fromEntries(capacity.map(([type, bytes]) => [type, Math.floor(bytes / nodes.length)]));
  return nodes.map((node) => ({ node, total, reserved: reserved.get(node) ?? {} }));
}

/**
 * Sums the containers' memory limits. Init containers are not counted, because they reuse the memory of the
 * containers that start after them.
 */
function memoryRequest(pod: PodObject, name: string, containers: readonly PodContainer[]): MemoryRequest {
  const counted = podQosClass(pod) === 'Guaranteed' ? containers.filter(({ kind }) => kind !== 'init') : [];
  const amounts: Record<string, number> = {};
  for (const [type, quantity] of counted.flatMap(({ spec }) => Object.entries(spec.resources?.limits ?? {})))
    if (isMemory(type)) amounts[type] = (amounts[type] ?? 0) + bytesOf(quantity);
  return { podUid: pod.metadata.uid, container: name, amounts };
}

function isMemory(resource: string): boolean {
  return resource === 'memory' || resource.startsWith('hugepages-');
}
