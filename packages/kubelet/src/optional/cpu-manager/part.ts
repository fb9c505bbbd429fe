/** Gives containers of Guaranteed pods CPUs for themselves, and keeps all other containers away from these CPUs. */
import { join } from 'node:path';
import { podQosClass } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import type { Refusal } from '../../core/admission.ts';
import { sorted } from '../../core/cpu-set.ts';
import type { ContainerSpec, PodContainer, PodObject } from '../../core/types.ts';
import { every } from '../../loops.ts';
import type { NodeFacts } from '../../node/node-facts.ts';
import type { PodWorkers } from '../../pods/pod-workers.ts';
import { RuntimeError } from '../../runtime/types.ts';
import type { Grant, OptionalPart, PartContext } from '../part.ts';
import type { NodeMask } from '../topology-manager/core/hints.ts';
import {
  type HintProvider,
  type Hints,
  type TopologyManager,
  topologyManagerIn,
} from '../topology-manager/part.ts';
import { StateFile } from '../topology-manager/state-file.ts';
import {
  CpuAssignments,
  type CpuManagerState,
  type CpuRequest,
  SmtAlignmentError,
} from './core/cpu-assignments.ts';
import { exclusiveCpus, exclusivePodCpus, runsOnce } from './core/cpu-requests.ts';
import { reservedCpus, staticPolicyOptions } from './settings.ts';

interface CpuManagerDeps
  extends Pick<PartContext, 'flags' | 'folder' | 'parts' | 'runtime' | 'clock' | 'log'> {
  readonly facts: Pick<NodeFacts, 'size' | 'allocatable' | 'reservedCpus'>;
  readonly workers: Pick<PodWorkers, 'containers'>;
}

/** Throws if the flags or an earlier kubelet's state do not fit the node. With the policy `none`, the part does nothing else. */
export async function createPart(deps: CpuManagerDeps): Promise<OptionalPart> {
  const topology = topologyManagerIn(deps.parts);
  const options = staticPolicyOptions(deps.flags);
  const reserved = reservedCpus(deps.facts, topology.cpus.topology);
  const file = new StateFile<CpuManagerState>(join(deps.folder, 'cpu_manager_state'), 'CPU manager');
  if (options === undefined) {
    await file.load('none');
    return {};
  }
  if (deps.facts.reservedCpus === undefined && reserved.size === 0)
    throw new Error(
      'the static policy requires systemreserved.cpu + kubereserved.cpu to be greater than zero',
    );
  const assignments = new CpuAssignments(topology.cpus.topology, reserved, options);
  await file.load('static', (state) => assignments.restore(state));
  await file.save(assignments.state);
  const manager = new CpuManager(deps, topology, assignments, file);
  topology.providers.push(manager);
  return manager;
}

class CpuManager implements OptionalPart, HintProvider {
  readonly assignments: CpuAssignments;
  readonly assignableCpus: readonly number[];
  readonly #deps: CpuManagerDeps;
  readonly #topology: TopologyManager;
  readonly #file: StateFile<CpuManagerState>;
  /** The CPUs that running containers were last given, by their ids. */
  readonly #applied = new Map<string, string>();

  constructor(
    deps: CpuManagerDeps,
    topology: TopologyManager,
    assignments: CpuAssignments,
    file: StateFile<CpuManagerState>,
  ) {
    this.assignments = assignments;
    this.assignableCpus = sorted(assignments.assignable);
    this.#deps = deps;
    this.#topology = topology;
    this.#file = file;
  }

  hints(pod: PodObject, container: PodContainer): Hints {
    return [this.assignments.hints(cpuRequest(pod, container))];
  }

  podHints(pod: PodObject): Hints {
    const count = exclusivePodCpus(pod);
    return [this.assignments.hints({ podUid: pod.metadata.uid, container: '', count, runsOnce: new Set() })];
  }

  assign(pod: PodObject, container: PodContainer, nodes: NodeMask | undefined): Refusal | undefined {
    try {
      this.assignments.assign(cpuRequest(pod, container), nodes);
      return undefined;
    } catch (error) {
      if (error instanceof SmtAlignmentError) return { reason: error.name, message: error.message };
      throw error;
    }
  }

  async commit(): Promise<void> {
    await this.#file.save(this.assignments.state);
    await this.#reconcile();
  }

  grant(pod: PodObject, { name }: ContainerSpec): Grant {
    return { cpuset: { cpusetCpus: this.#cpuset(pod.metadata.uid, name) } };
  }

  cpusOf(podUid: string, container: string): readonly number[] {
    return sorted(this.assignments.cpusOf(podUid, container) ?? []);
  }

  resizeProblem(pod: PodObject): string | undefined {
    if (podQosClass(pod) !== 'Guaranteed') return undefined;
    return 'Resize is infeasible for Guaranteed Pods alongside CPU Manager static policy';
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, flags } = this.#deps;
    await every(clock, flags['cpu-manager-reconcile-period'], signal, async () => {
      for (const podUid of this.#topology.endedPods()) await this.#topology.release(podUid);
      await this.#reconcile();
    });
  }

  #cpuset(podUid: string, container: string): string {
    return this.#topology.cpus.toMachine(
      this.assignments.cpusOf(podUid, container) ?? this.assignments.shared,
    );
  }

  /** Keeps running containers on their CPUs. */
  async #reconcile(): Promise<void> {
    const { runtime, log, workers } = this.#deps;
    if (runtime.updateContainerCpus === undefined) return;
    const running = workers.containers().filter(({ state }) => state === 'running');
    for (const id of this.#applied.keys())
      if (!running.some((record) => record.id === id)) this.#applied.delete(id);
    for (const { id, name, pod } of running) {
      const cpuset = this.#cpuset(pod.uid, name);
      if (this.#applied.get(id) === cpuset) continue;
      try {
        await runtime.updateContainerCpus(id, cpuset);
        this.#applied.set(id, cpuset);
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
}

function cpuRequest(pod: PodObject, { spec }: PodContainer): CpuRequest {
  const count = exclusiveCpus(pod, spec);
  return { podUid: pod.metadata.uid, container: spec.name, count, runsOnce: runsOnce(pod) };
}
