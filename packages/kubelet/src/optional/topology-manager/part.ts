/**
 * Chooses the NUMA nodes that provide a container's CPUs and memory. The optional parts `cpu-manager` and
 * `memory-manager` depend on this one.
 */
import { must } from '@kubelab/component-base';
import type { Refusal } from '../../core/admission.ts';
import type { PodWorkerRegistry } from '../../core/pod-worker-registry.ts';
import { podContainers, type PodContainer, type PodObject } from '../../core/types.ts';
import { choiceOf, type KubeletFlags } from '../../flags.ts';
import { allocationRefusal, type OptionalPart, type PartContext } from '../part.ts';
import { maskOf, type NodeMask, type TopologyHint } from './core/hints.ts';
import { mergeHints, TOPOLOGY_POLICIES, type TopologyPolicy } from './core/merge-hints.ts';
import { machineTopology, type NodeCpus, nodeCpus } from './machine.ts';

/** The topology hints for each resource. */
type Hints = readonly (readonly TopologyHint[])[];

/** A manager of a resource with NUMA affinity. */
interface HintProvider {
  hints(pod: PodObject, container: PodContainer): Hints;
  /** Returns the hints for all of `containers` combined. */
  podHints(pod: PodObject, containers: readonly PodContainer[]): Hints;
  /**
   * Assigns the resource to a container, preferring the NUMA nodes in `nodes`. Throws if there is not enough
   * of it. May also return a rejection with a specific reason.
   */
  assign(pod: PodObject, container: PodContainer, nodes: NodeMask | undefined): Refusal | undefined;
  readonly assignments: {
    podUids(): readonly string[];
    /** Releases the pod's resources. Returns true if it had any. */
    release(podUid: string): boolean;
  };
  /** Records the assignments, and applies them to running containers. */
  commit(): Promise<void>;
}

const AFFINITY_REFUSAL: Refusal = {
  reason: 'TopologyAffinityError',
  message: 'Resources cannot be allocated with Topology locality',
};

export async function createPart({ facts, flags, workers }: PartContext): Promise<TopologyManager> {
  const count = Math.max(1, Math.floor(facts.size.cpuMillis / 1000));
  const cpus = nodeCpus(await machineTopology(), count, facts.nodeName, facts.reservedCpus);
  return new TopologyManager(flags, cpus, workers);
}

export function topologyManagerIn(parts: readonly OptionalPart[]): TopologyManager {
  return must(parts.find((part) => part instanceof TopologyManager));
}

export class TopologyManager implements OptionalPart {
  readonly cpus: NodeCpus;
  readonly providers: HintProvider[] = [];
  readonly #policy: TopologyPolicy;
  readonly #scope: 'container' | 'pod';
  readonly #workers: Pick<PodWorkerRegistry, 'isActive'>;

  constructor(flags: KubeletFlags, cpus: NodeCpus, workers: Pick<PodWorkerRegistry, 'isActive'>) {
    this.#policy = choiceOf(flags, 'topology-manager-policy', TOPOLOGY_POLICIES);
    this.#scope = choiceOf(flags, 'topology-manager-scope', ['container', 'pod']);
    this.cpus = cpus;
    this.#workers = workers;
  }

  /**
   * Allocates the exclusive resources of the pod's containers. If the pod is rejected, they are all released.
   */
  async admit(pod: PodObject): Promise<Refusal | undefined> {
    // Release the resources assigned to terminated pods. Also release those of this pod, because the kubelet
    // may have admitted it earlier and then restarted before starting it.
    for (const podUid of [...this.endedPods(), pod.metadata.uid]) this.#forget(podUid);
    const refusal = this.#assign(pod);
    if (refusal === undefined) await this.#commit();
    else this.#forget(pod.metadata.uid);
    return refusal;
  }

  async release(podUid: string): Promise<void> {
    if (this.#forget(podUid)) await this.#commit();
  }

  /** Returns the UIDs of terminated pods that still hold CPUs or memory. */
  endedPods(): readonly string[] {
    const podUids = this.providers.flatMap(({ assignments }) => assignments.podUids());
    return podUids.filter((podUid) => !this.#workers.isActive(podUid));
  }

  #assign(pod: PodObject): Refusal | undefined {
    const containers = podContainers(pod).filter(({ kind }) => kind !== 'ephemeral');
    try {
      const ofPod = this.#scope === 'pod' && this.#affinity((provider) => provider.podHints(pod, containers));
      for (const container of containers) {
        const hint = ofPod === false ? this.#affinity((provider) => provider.hints(pod, container)) : ofPod;
        if (hint === undefined) return AFFINITY_REFUSAL;
        for (const provider of this.providers) {
          const refusal = provider.assign(pod, container, hint.nodes);
          if (refusal !== undefined) return refusal;
        }
      }
      return undefined;
    } catch (error) {
      return allocationRefusal(error);
    }
  }

  /** Merges the hints of all providers. Returns undefined if the policy accepts none of them. */
  #affinity(hintsOf: (provider: HintProvider) => Hints): TopologyHint | undefined {
    const allNodes = maskOf(this.cpus.topology.map(({ numaNode }) => numaNode));
    return mergeHints(this.#policy, allNodes, this.providers.flatMap(hintsOf));
  }

  #forget(podUid: string): boolean {
    return this.providers.map(({ assignments }) => assignments.release(podUid)).includes(true);
  }

  async #commit(): Promise<void> {
    for (const provider of this.providers) await provider.commit();
  }
}
