import { bytesOf, podQosClass } from '@kubelab/api';
import { type Clock, errorMessage, type Logger } from '@kubelab/component-base';
import type { Refusal } from '../../core/admission.ts';
import { podContainers, type PodContainer, type PodObject } from '../../core/types.ts';
import { type ContainerRecord, type CpusetResources, type Runtime, RuntimeError } from '../../runtime/types.ts';
import { type CpuAssignments, type CpuRequest, SmtAlignmentError } from '../cpu-manager/core/cpu-assignments.ts';
import { exclusiveCpus, exclusivePodCpus, runsOnce } from '../cpu-manager/core/cpu-requests.ts';
import { formatCpuSet, sorted } from '../../core/cpu-set.ts';
import { maskOf, type NodeMask, type TopologyHint } from './core/hints.ts';
import type { MemoryAmounts, MemoryAssignments, MemoryRequest } from '../memory-manager/core/memory-assignments.ts';
import { mergeHints, type TopologyPolicy } from './core/merge-hints.ts';
import type { NodeCpus } from './machine.ts';
import type { StateFile } from './state-file.ts';

export interface TopologyManagerOptions {
  readonly policy: TopologyPolicy;
  readonly isPodScope: boolean;
  readonly cpus: NodeCpus;
  /** Absent for the policies `none` and `None`. */
  readonly cpuManager?:
    | { readonly assignments: CpuAssignments; readonly file: StateFile<CpuAssignments['state']> }
    | undefined;
  readonly memoryManager?:
    | { readonly assignments: MemoryAssignments; readonly file: StateFile<MemoryAssignments['state']> }
    | undefined;
  readonly reconcileMs: number;
  readonly runtime: Runtime;
  readonly clock: Clock;
  readonly log: Logger;
  /** Containers of this node. */
  containers(): readonly ContainerRecord[];
  /** False once the pod with this uid has ended: others may have its CPUs. */
  isActive(podUid: string): boolean;
}

const AFFINITY_REFUSAL: Refusal = {
  reason: 'TopologyAffinityError',
  message: 'Resources cannot be allocated with Topology locality',
};

/** Gives containers CPUs for themselves, and memory of certain NUMA nodes, and keeps all others away from these CPUs. */
export class TopologyManager {
  readonly #options: TopologyManagerOptions;
  /** The CPUs that running containers were last given, by their ids. */
  readonly #applied = new Map<string, string>();

  constructor(options: TopologyManagerOptions) {
    this.#options = options;
  }

  /** Assigns what the pod's containers need for themselves. Returns why the node refuses the pod, which then has nothing. */
  async admit(pod: PodObject): Promise<Refusal | undefined> {
    this.#releaseEnded();
    this.#forget(pod.metadata.uid); // an earlier kubelet may have admitted the pod without starting it
    const { isPodScope } = this.#options;
    const containers = podContainers(pod).filter(({ kind }) => kind !== 'ephemeral');
    try {
      const ofPod = isPodScope ? this.#affinity(this.#podHints(pod, containers)) : undefined;
      if (isPodScope && ofPod === undefined) return AFFINITY_REFUSAL;
      for (const container of containers) {
        const hint = ofPod ?? this.#affinity(this.#hints(pod, container));
        if (hint === undefined) {
          this.#forget(pod.metadata.uid);
          return AFFINITY_REFUSAL;
        }
        this.#assign(pod, container, hint.nodes);
      }
    } catch (error) {
      this.#forget(pod.metadata.uid);
      return error instanceof SmtAlignmentError
        ? { reason: error.name, message: error.message }
        : {
            reason: 'UnexpectedAdmissionError',
            message: `Allocate failed due to ${errorMessage(error)}, which is unexpected`,
          };
    }
    await this.#save();
    await this.reconcile();
    return undefined;
  }

  /** To be called when the pod has ended. */
  async release(podUid: string): Promise<void> {
    if (!this.#forget(podUid)) return;
    await this.#save();
    await this.reconcile();
  }

  /** Where a container that is about to start may run. */
  placeOf(podUid: string, container: string): CpusetResources {
    const { cpuManager, memoryManager, cpus } = this.#options;
    const nodes = memoryManager?.assignments.nodesOf(podUid, container);
    const own = cpuManager?.assignments.cpusOf(podUid, container) ?? cpuManager?.assignments.shared;
    return {
      ...(own === undefined ? {} : { cpusetCpus: cpus.toMachine(own) }),
      ...(nodes === undefined ? {} : { cpusetMems: formatCpuSet(nodes) }),
    };
  }

  /** The node's CPUs that the container has for itself. */
  cpusOf(podUid: string, container: string): readonly number[] {
    return sorted(this.#options.cpuManager?.assignments.cpusOf(podUid, container) ?? []);
  }

  /** The node's CPUs that containers could have for themselves. */
  get assignableCpus(): readonly number[] {
    return sorted(this.#options.cpuManager?.assignments.assignable ?? []);
  }

  /** Why a running pod cannot get other resources; undefined if it can. */
  resizeProblem(pod: PodObject): string | undefined {
    if (podQosClass(pod) !== 'Guaranteed') return undefined;
    if (this.#options.cpuManager !== undefined)
      return 'Resize is infeasible for Guaranteed Pods alongside CPU Manager static policy';
    return this.#options.memoryManager === undefined
      ? undefined
      : 'Resize is infeasible for Guaranteed Pods alongside Memory Manager static policy';
  }

  /** Keeps running containers on their CPUs. */
  async run(signal: AbortSignal): Promise<void> {
    if (this.#options.cpuManager === undefined) return;
    while (!signal.aborted) {
      await this.#options.clock.sleep(this.#options.reconcileMs, signal).catch(() => undefined);
      for (const podUid of this.#podUids()) if (!this.#options.isActive(podUid)) await this.release(podUid);
      await this.reconcile();
    }
  }

  async reconcile(): Promise<void> {
    const { cpuManager, runtime, log } = this.#options;
    if (cpuManager === undefined || runtime.updateContainerCpus === undefined) return;
    const running = this.#options.containers().filter(({ state }) => state === 'running');
    for (const id of this.#applied.keys())
      if (!running.some((record) => record.id === id)) this.#applied.delete(id);
    for (const { id, name, pod } of running) {
      const { cpusetCpus = '' } = this.placeOf(pod.uid, name);
      if (this.#applied.get(id) === cpusetCpus) continue;
      try {
        await runtime.updateContainerCpus(id, cpusetCpus);
        this.#applied.set(id, cpusetCpus);
      } catch (error) {
        if (error instanceof RuntimeError && error.reason === 'not-found') continue;
        log.warn('a container is not on its CPUs', {
          pod: pod.name,
          container: name,
          err: errorMessage(error),
        });
      }
    }
  }

  #affinity(hints: readonly (readonly TopologyHint[])[]): TopologyHint | undefined {
    const { cpus, policy } = this.#options;
    return mergeHints(policy, maskOf(cpus.topology.map(({ numaNode }) => numaNode)), hints);
  }

  #hints(pod: PodObject, container: PodContainer): readonly (readonly TopologyHint[])[] {
    const { cpuManager, memoryManager } = this.#options;
    return [
      ...(cpuManager === undefined ? [] : [cpuManager.assignments.hints(cpuRequest(pod, container))]),
      ...(memoryManager?.assignments.hints(memoryRequest(pod, container)) ?? []),
    ];
  }

  #podHints(pod: PodObject, containers: readonly PodContainer[]): readonly (readonly TopologyHint[])[] {
    const { cpuManager, memoryManager } = this.#options;
    const whole = { podUid: pod.metadata.uid, container: '' };
    const amounts: Record<string, number> = {};
    for (const container of containers)
      for (const [type, bytes] of Object.entries(memoryAmounts(pod, container)))
        amounts[type] = (amounts[type] ?? 0) + bytes;
    const request = { ...whole, count: exclusivePodCpus(pod), runsOnce: new Set<string>() };
    return [
      ...(cpuManager === undefined ? [] : [cpuManager.assignments.hints(request)]),
      ...(memoryManager?.assignments.hints({ ...whole, amounts }) ?? []),
    ];
  }

  #assign(pod: PodObject, container: PodContainer, nodes: NodeMask | undefined): void {
    this.#options.cpuManager?.assignments.assign(cpuRequest(pod, container), nodes);
    this.#options.memoryManager?.assignments.assign(memoryRequest(pod, container), nodes);
  }

  #forget(podUid: string): boolean {
    const hadCpus = this.#options.cpuManager?.assignments.release(podUid) ?? false;
    const hadMemory = this.#options.memoryManager?.assignments.release(podUid) ?? false;
    return hadCpus || hadMemory;
  }

  #podUids(): ReadonlySet<string> {
    const { cpuManager, memoryManager } = this.#options;
    return new Set([
      ...(cpuManager?.assignments.podUids() ?? []),
      ...(memoryManager?.assignments.podUids() ?? []),
    ]);
  }

  #releaseEnded(): void {
    for (const podUid of this.#podUids()) if (!this.#options.isActive(podUid)) this.#forget(podUid);
  }

  async #save(): Promise<void> {
    const { cpuManager, memoryManager } = this.#options;
    await cpuManager?.file.save(cpuManager.assignments.state);
    await memoryManager?.file.save(memoryManager.assignments.state);
  }
}

function cpuRequest(pod: PodObject, { spec }: PodContainer): CpuRequest {
  const count = exclusiveCpus(pod, spec);
  return { podUid: pod.metadata.uid, container: spec.name, count, runsOnce: runsOnce(pod) };
}

function memoryRequest(pod: PodObject, container: PodContainer): MemoryRequest {
  return { podUid: pod.metadata.uid, container: container.spec.name, amounts: memoryAmounts(pod, container) };
}

/** Init containers use the memory that those after them have not taken yet. */
function memoryAmounts(pod: PodObject, { spec, kind }: PodContainer): MemoryAmounts {
  if (kind === 'init' || podQosClass(pod) !== 'Guaranteed') return {};
  const limits = Object.entries(spec.resources?.limits ?? {});
  return Object.fromEntries(
    limits.flatMap(([name, quantity]) =>
      name === 'memory' || name.startsWith('hugepages-') ? [[name, bytesOf(quantity)]] : [],
    ),
  );
}
