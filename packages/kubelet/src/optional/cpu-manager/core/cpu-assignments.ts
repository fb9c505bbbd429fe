import { type CpuSet, formatCpuSet, parseCpuSet, union } from '../../../core/cpu-set.ts';
import { type CpuTopology, threadsPerCore } from '../../topology-manager/core/cpu-topology.ts';
import { distributeCpus } from './distribute-cpus.ts';
import {
  ANYWHERE,
  hasNode,
  maskOf,
  masksWithin,
  nodeCount,
  type NodeMask,
  type TopologyHint,
} from '../../topology-manager/core/hints.ts';
import { takeCpus } from './take-cpus.ts';

/** Upstream's options for the `static` CPU manager policy. */
export interface CpuPolicyOptions {
  readonly fullCoresOnly: boolean;
  readonly acrossNumaNodes: boolean;
  readonly acrossCores: boolean;
  /** If set, pods without exclusive CPUs do not use the reserved CPUs either. */
  readonly strictReservation: boolean;
}

export interface CpuRequest {
  readonly podUid: string;
  readonly container: string;
  readonly count: number;
  /**
   * The names of the pod's containers that exit before this container starts. This container can reuse their
   * CPUs.
   */
  readonly runsOnce: ReadonlySet<string>;
}

export interface CpuManagerState {
  readonly policyName: string;
  readonly defaultCpuSet: string;
  /** The assigned CPUs, keyed by pod UID and container name. */
  readonly entries?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** Thrown if the requested number of CPUs is not a whole number of cores. */
export class SmtAlignmentError extends Error {
  constructor(message: string) {
    super(`SMT Alignment Error: ${message}`);
    this.name = 'SMTAlignmentError';
  }
}

/**
 * Tracks the exclusive CPUs of containers. All other containers share the remaining CPUs.
 * Invariants
 *   CPU-1  a CPU belongs to one pod at a time
 *   CPU-2  reserved CPUs are never assigned exclusively to a container
 */
export class CpuAssignments {
  readonly #topology: CpuTopology;
  readonly #reserved: CpuSet;
  readonly #options: CpuPolicyOptions;
  readonly #byPod = new Map<string, Map<string, CpuSet>>();

  constructor(topology: CpuTopology, reserved: CpuSet, options: CpuPolicyOptions) {
    this.#topology = topology;
    this.#reserved = reserved;
    this.#options = options;
  }

  /** The shared pool, for containers without exclusive CPUs. */
  get shared(): CpuSet {
    return this.#options.strictReservation ? this.#free : union(this.#free, this.#reserved);
  }

  get assignable(): CpuSet {
    return this.#all.difference(this.#reserved);
  }

  cpusOf(podUid: string, container: string): CpuSet | undefined {
    return this.#byPod.get(podUid)?.get(container);
  }

  hints({ podUid, container, count, runsOnce }: CpuRequest): readonly TopologyHint[] {
    if (count === 0) return ANYWHERE;
    const own = this.cpusOf(podUid, container);
    if (own !== undefined)
      return own.size === count ? cpuHints(this.#topology, { free: own, reusable: new Set(), count }) : [];
    const reusable = this.#leftBy(podUid, runsOnce);
    return cpuHints(this.#topology, { free: this.#free, reusable, count });
  }

  /**
   * Assigns exclusive CPUs to a container, preferring the NUMA nodes in `nodes`. Throws if there are not
   * enough CPUs.
   */
  assign({ podUid, container, count, runsOnce }: CpuRequest, nodes: NodeMask = 0): void {
    if (count === 0) return;
    if (this.#options.fullCoresOnly) this.#checkCores(count);
    if (this.cpusOf(podUid, container) !== undefined) return;
    const free = union(this.#free, this.#leftBy(podUid, runsOnce)); // CPU-1, CPU-2
    const inNodes = this.#topology.filter(({ numaNode }) => hasNode(nodes, numaNode));
    const near = new Set(inNodes.map(({ id }) => id).filter((id) => free.has(id)));
    const first = this.#take(near, Math.min(count, near.size));
    const rest = this.#take(free.difference(first), count - first.size);
    const ofPod = this.#byPod.get(podUid) ?? new Map<string, CpuSet>();
    this.#byPod.set(podUid, ofPod.set(container, union(first, rest)));
  }

  /** Releases the pod's exclusive CPUs. Returns true if it had any. */
  release(podUid: string): boolean {
    return this.#byPod.delete(podUid);
  }

  podUids(): readonly string[] {
    return [...this.#byPod.keys()];
  }

  get state(): CpuManagerState {
    const entries = [...this.#byPod].map(([podUid, containers]) => {
      const cpuSets = [...containers].map(([name, cpus]) => [name, formatCpuSet(cpus)] as const);
      return [podUid, Object.fromEntries(cpuSets)] as const;
    });
    const state = { policyName: 'static', defaultCpuSet: formatCpuSet(this.shared) };
    return entries.length === 0 ? state : { ...state, entries: Object.fromEntries(entries) };
  }

  /** Restores the assignments from before a kubelet restart. Throws if they do not fit the node. */
  restore({ defaultCpuSet, entries = {} }: CpuManagerState): void {
    const shared = parseCpuSet(defaultCpuSet);
    const assigned = Object.values(entries).flatMap((containers) =>
      Object.values(containers).map(parseCpuSet),
    );
    const known = union(shared, ...assigned);
    const expected = this.#options.strictReservation ? this.assignable : this.#all;
    if (!this.#options.strictReservation && !this.#reserved.isSubsetOf(shared))
      throw new Error(
        `not all reserved cpus: "${formatCpuSet(this.#reserved)}" are present in defaultCpuSet: "${defaultCpuSet}"`,
      );
    if (assigned.some((cpus) => !cpus.isDisjointFrom(shared)))
      throw new Error(`the CPUs of a container overlap with default cpuset "${defaultCpuSet}"`);
    if (!known.isSubsetOf(expected) || !expected.isSubsetOf(known))
      throw new Error(
        `current set of available CPUs "${formatCpuSet(expected)}" doesn't match with CPUs in state "${formatCpuSet(known)}"`,
      );
    for (const [podUid, containers] of Object.entries(entries))
      this.#byPod.set(
        podUid,
        new Map(Object.entries(containers).map(([name, cpus]) => [name, parseCpuSet(cpus)])),
      );
  }

  get #all(): CpuSet {
    return new Set(this.#topology.map(({ id }) => id));
  }

  get #free(): CpuSet {
    const taken = [...this.#byPod.values()].flatMap((containers) => [...containers.values()]);
    return this.assignable.difference(union(...taken));
  }

  #leftBy(podUid: string, runsOnce: ReadonlySet<string>): CpuSet {
    const containers = [...(this.#byPod.get(podUid) ?? [])];
    const cpusOf = (isRunOnce: boolean) =>
      union(...containers.flatMap(([name, cpus]) => (runsOnce.has(name) === isRunOnce ? [cpus] : [])));
    return cpusOf(true).difference(cpusOf(false));
  }

  #take(free: CpuSet, count: number): CpuSet {
    const { fullCoresOnly, acrossNumaNodes, acrossCores } = this.#options;
    const order = acrossCores ? 'spread' : 'packed';
    if (!acrossNumaNodes) return takeCpus(this.#topology, free, count, order);
    const groupSize = fullCoresOnly ? threadsPerCore(this.#topology) : 1;
    return distributeCpus(this.#topology, free, count, { groupSize, order });
  }

  #checkCores(count: number): void {
    const threads = threadsPerCore(this.#topology);
    if (count % threads !== 0)
      throw new SmtAlignmentError(`requested ${count} cpus not multiple cpus per core = ${threads}`);
    const free = this.#free;
    const cut = new Set(this.#topology.filter(({ id }) => this.#reserved.has(id)).map(({ core }) => core));
    const whole = this.#topology.filter(({ id, core }) => free.has(id) && !cut.has(core)).length;
    if (count > whole && whole > 0)
      throw new SmtAlignmentError(
        `not enough free physical CPUs: available physical CPUs = ${whole}, requested CPUs = ${count}, CPUs per core = ${threads}`,
      );
  }
}

/**
 * Returns the sets of NUMA nodes that could provide `count` CPUs. `reusable` are the CPUs that must be reused
 * from the pod's init containers.
 */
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
