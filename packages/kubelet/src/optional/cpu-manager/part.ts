/** Assigns exclusive CPUs to containers of Guaranteed pods, and keeps all other containers off those CPUs. */
import { join } from 'node:path';
import { cpuMillis, podQosClass } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { sorted } from '../../core/cpu-set.ts';
import type { PodWorkerRegistry } from '../../core/pod-worker-registry.ts';
import { exclusiveResizeProblem } from '../../core/resize.ts';
import { RuntimeError } from '../../core/runtime.ts';
import { type ContainerSpec, type PodContainer, type PodObject, podContainers } from '../../core/types.ts';
import { every } from '../../loops.ts';
import type { NodeFacts } from '../../machine/node-facts.ts';
import type { OptionalPart, PartContext } from '../part.ts';
import { type TopologyManager, topologyManagerIn } from '../topology-manager/part.ts';
import { StateFile } from '../topology-manager/state-file.ts';
import {
  CpuAssignments,
  type CpuManagerState,
  type CpuRequest,
  SmtAlignmentError,
} from './core/cpu-assignments.ts';
import { reservedCpus, staticPolicyOptions } from './settings.ts';

interface CpuManagerDeps
  extends Pick<PartContext, 'flags' | 'folder' | 'parts' | 'runtime' | 'clock' | 'log'> {
  readonly facts: Pick<NodeFacts, 'size' | 'allocatable' | 'reservedCpus'>;
  readonly workers: Pick<PodWorkerRegistry, 'containers'>;
}

/**
 * Creates the CPU manager. Throws if the flags or the saved state are invalid for this node. With the `none`
 * policy, this function only performs that validation.
 */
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
  return cpuManager(deps, topology, assignments, file);
}

/**
 * Creates the CPU manager for the `static` policy. It registers with the topology manager, which calls it for
 * hints and assignments.
 */
function cpuManager(
  { clock, flags, log, runtime, workers }: CpuManagerDeps,
  topology: TopologyManager,
  assignments: CpuAssignments,
  file: StateFile<CpuManagerState>,
): OptionalPart {
  /** The cpuset last applied to each running container, keyed by container ID. */
  const applied = new Map<string, string>();
  const cpusetOf = (podUid: string, container: string) =>
    topology.cpus.toMachine(assignments.cpusOf(podUid, container) ?? assignments.shared);

  topology.providers.push({
    assignments,
    hints: (pod, container) => [assignments.hints(cpuRequest(pod, container))],
    podHints(pod) {
      const count = exclusivePodCpus(pod);
      return [assignments.hints({ podUid: pod.metadata.uid, container: '', count, runsOnce: new Set() })];
    },
    assign(pod, container, nodes) {
      try {
        assignments.assign(cpuRequest(pod, container), nodes);
        return undefined;
      } catch (error) {
        if (error instanceof SmtAlignmentError) return { reason: error.name, message: error.message };
        throw error;
      }
    },
    async commit() {
      await file.save(assignments.state);
      await reconcile();
    },
  });

  return {
    assignableCpus: sorted(assignments.assignable),
    cpusOf: (podUid, container) => sorted(assignments.cpusOf(podUid, container) ?? []),
    grant: (pod, { name }) => ({ cpuset: { cpusetCpus: cpusetOf(pod.metadata.uid, name) } }),
    resizeProblem: (wanted, allocated) => exclusiveResizeProblem(wanted, allocated, 'CPU'),
    async run(signal) {
      await every({ clock, log }, flags['cpu-manager-reconcile-period'], signal, async () => {
        for (const podUid of topology.endedPods()) await topology.release(podUid);
        await reconcile();
      });
    },
  };

  /** Updates the cpusets of running containers to match the current assignments. */
  async function reconcile(): Promise<void> {
    if (runtime.updateContainerCpus === undefined) return;
    const running = workers.containers().filter(({ state }) => state === 'running');
    for (const id of applied.keys()) if (!running.some((record) => record.id === id)) applied.delete(id);
    for (const { id, name, pod } of running) {
      const cpuset = cpusetOf(pod.uid, name);
      if (applied.get(id) === cpuset) continue;
      try {
        await runtime.updateContainerCpus(id, cpuset);
        applied.set(id, cpuset);
      } catch (error) {
        if (error instanceof RuntimeError && error.reason === 'not-found') continue;
        log.warn('failed to set the CPUs of a container', {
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

/**
 * Returns the number of exclusive CPUs for a container: its request if the pod is Guaranteed and the request
 * is an integer, otherwise 0.
 */
function exclusiveCpus(pod: PodObject, { resources }: ContainerSpec): number {
  if (podQosClass(pod) !== 'Guaranteed') return 0;
  const millis = cpuMillis(resources?.requests?.['cpu'] ?? resources?.limits?.['cpu'] ?? 0);
  return millis % 1000 === 0 ? millis / 1000 : 0;
}

/** Returns the maximum number of exclusive CPUs that the pod uses at any time. */
function exclusivePodCpus(pod: PodObject): number {
  let [sidecars, most] = [0, 0];
  for (const { spec, kind } of podContainers(pod)) {
    if (kind === 'ephemeral') continue;
    const own = exclusiveCpus(pod, spec);
    most = Math.max(most, sidecars + own);
    if (kind !== 'init') sidecars += own;
  }
  return most;
}

/**
 * Returns the names of the pod's init containers. They exit before the other containers start, so their CPUs
 * and memory can be reused.
 */
function runsOnce(pod: PodObject): ReadonlySet<string> {
  return new Set(podContainers(pod).flatMap(({ spec, kind }) => (kind === 'init' ? [spec.name] : [])));
}
