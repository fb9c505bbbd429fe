import { type CpuSet, sorted } from '../../../core/cpu-set.ts';
import {
  ANYWHERE,
  hasNode,
  maskOf,
  masksWithin,
  nodeCount,
  type NodeMask,
  type TopologyHint,
} from '../../topology-manager/core/hints.ts';

/** Bytes by resource: `memory`, `hugepages-2Mi`. */
export type MemoryAmounts = Readonly<Record<string, number>>;

export interface NumaMemory {
  readonly node: number;
  readonly total: MemoryAmounts;
  readonly reserved: MemoryAmounts;
}

export interface MemoryRequest {
  readonly podUid: string;
  readonly container: string;
  readonly amounts: MemoryAmounts;
}

type Assignment = { readonly nodes: NodeMask; readonly amounts: MemoryAmounts };

interface Block {
  readonly numaAffinity: readonly number[];
  readonly type: string;
  readonly size: number;
}

export interface MemoryManagerState {
  readonly policyName: string;
  readonly machineState: Readonly<Record<string, object>>;
  readonly entries?: Readonly<Record<string, Readonly<Record<string, readonly Block[]>>>>;
}

/**
 * Tracks which NUMA nodes provide the memory of Guaranteed pods' containers.
 * Invariants
 *   MEM-1  a NUMA node belongs to one group of nodes at a time, so that a container's memory cannot be used
 *          up by containers of another group
 */
export class MemoryAssignments {
  readonly #nodes: readonly NumaMemory[];
  readonly #byPod = new Map<string, Map<string, Assignment>>();

  constructor(nodes: readonly NumaMemory[]) {
    this.#nodes = nodes;
  }

  nodesOf(podUid: string, container: string): CpuSet | undefined {
    const given = this.#byPod.get(podUid)?.get(container);
    return given === undefined ? undefined : new Set(this.#idsOf(given.nodes));
  }

  hints({ podUid, container, amounts }: MemoryRequest): readonly (readonly TopologyHint[])[] {
    const types = Object.keys(amounts).filter((type) => (amounts[type] ?? 0) > 0);
    if (types.length === 0) return [ANYWHERE];
    const given = this.#byPod.get(podUid)?.get(container);
    if (given !== undefined) return types.map(() => [{ nodes: given.nodes, isPreferred: true }]);
    const masks = masksWithin(this.#all);
    return types.map((type) => {
      const couldHold = masks.filter((mask) => this.#usable(mask, type) >= (amounts[type] ?? 0));
      const fewest = Math.min(...couldHold.map(nodeCount));
      return masks
        .filter((mask) => this.#isPossible(mask) && this.#free(mask, type) >= (amounts[type] ?? 0))
        .map((nodes) => ({ nodes, isPreferred: nodeCount(nodes) === fewest }));
    });
  }

  /**
   * Assigns memory to a container, preferring the NUMA nodes in `wanted`. Throws if no group of NUMA nodes
   * has enough memory.
   */
  assign(request: MemoryRequest, wanted?: NodeMask): void {
    const { podUid, container, amounts } = request;
    const types = Object.entries(amounts).filter(([, bytes]) => bytes > 0);
    if (types.length === 0 || this.#byPod.get(podUid)?.has(container) === true) return;
    const fits = (mask: NodeMask) =>
      this.#isPossible(mask) && types.every(([type, bytes]) => this.#free(mask, type) >= bytes); // MEM-1
    const nodes = [...(wanted === undefined ? [] : [wanted]), ...masksWithin(this.#all)].find(fits);
    if (nodes === undefined)
      throw new Error(`failed to find NUMA nodes with enough memory: requested ${JSON.stringify(amounts)}`);
    const ofPod = this.#byPod.get(podUid) ?? new Map<string, Assignment>();
    this.#byPod.set(podUid, ofPod.set(container, { nodes, amounts }));
  }

  release(podUid: string): boolean {
    return this.#byPod.delete(podUid);
  }

  podUids(): readonly string[] {
    return [...this.#byPod.keys()];
  }

  get state(): MemoryManagerState {
    const machineState = this.#nodes.map((node) => {
      const groups = this.#given().filter(({ nodes }) => hasNode(nodes, node.node));
      const cells = groups[0]?.nodes ?? maskOf([node.node]);
      const memoryMap = Object.keys(node.total).map((type) => {
        const usable = allocatable(node, type);
        const free = Math.min(usable, Math.max(0, this.#free(cells, type)));
        const amounts = { total: node.total[type] ?? 0, systemReserved: node.reserved[type] ?? 0 };
        return [type, { ...amounts, allocatable: usable, reserved: usable - free, free }];
      });
      const numbers = { numberOfAssignments: groups.length, cells: this.#idsOf(cells) };
      return [node.node, { ...numbers, memoryMap: Object.fromEntries(memoryMap) as object }] as const;
    });
    const blocksOf = ({ nodes, amounts }: Assignment) =>
      Object.entries(amounts).map(([type, size]) => ({ numaAffinity: this.#idsOf(nodes), type, size }));
    const entries = [...this.#byPod].map(([podUid, containers]) => {
      const blocks = [...containers].map(([name, given]) => [name, blocksOf(given)] as const);
      return [podUid, Object.fromEntries(blocks)] as const;
    });
    const state = { policyName: 'Static', machineState: Object.fromEntries(machineState) };
    return entries.length === 0 ? state : { ...state, entries: Object.fromEntries(entries) };
  }

  restore({ entries = {} }: MemoryManagerState): void {
    for (const [podUid, containers] of Object.entries(entries)) {
      for (const [container, blocks] of Object.entries(containers)) {
        const amounts = Object.fromEntries(blocks.map(({ type, size }) => [type, size]));
        const nodes = maskOf(blocks[0]?.numaAffinity ?? []);
        this.assign({ podUid, container, amounts }, nodes);
        if (this.#byPod.get(podUid)?.get(container)?.nodes !== nodes)
          throw new Error(
            `cannot restore the saved NUMA memory assignment of container ${container} in pod ${podUid}`,
          );
      }
    }
  }

  get #all(): NodeMask {
    return maskOf(this.#nodes.map(({ node }) => node));
  }

  #given() {
    return [...this.#byPod.values()].flatMap((containers) => [...containers.values()]);
  }

  #within(mask: NodeMask): readonly NumaMemory[] {
    return this.#nodes.filter(({ node }) => hasNode(mask, node));
  }

  #idsOf(mask: NodeMask): number[] {
    return sorted(this.#within(mask).map(({ node }) => node));
  }

  #isPossible(mask: NodeMask): boolean {
    return this.#given().every(({ nodes }) => nodes === mask || (nodes & mask) === 0);
  }

  #usable(mask: NodeMask, type: string): number {
    return this.#within(mask).reduce((sum, node) => sum + allocatable(node, type), 0);
  }

  #free(mask: NodeMask, type: string): number {
    const used = this.#given().filter(({ nodes }) => (nodes & mask) !== 0);
    return this.#usable(mask, type) - used.reduce((sum, { amounts }) => sum + (amounts[type] ?? 0), 0);
  }
}

function allocatable({ total, reserved }: NumaMemory, type: string): number {
  return (total[type] ?? 0) - (reserved[type] ?? 0);
}
