import { errorMessage } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import type { Refusal } from '../core/admission.ts';
import type { CpusetResources, DeviceMapping, Mount } from '../core/runtime.ts';
import {
  type ContainerSpec,
  type NodeObject,
  type PodObject,
  type PodStatus,
  podContainers,
} from '../core/types.ts';
import type { NodeReporter } from '../node/node-reporter.ts';
import type { TokenManager } from '../objects/token-manager.ts';
import type { DriversOfType } from '../plugins/plugin-set.ts';
import type { DriverVolumes } from '../volumes/driver-volumes.ts';
import type { CertificateSources } from '../volumes/payloads.ts';

/** The argument passed to `createPart`, which each optional part exports from its `part.ts`. */
export interface PartContext extends KubeletContext {
  readonly reporter: NodeReporter;
  readonly tokens: TokenManager;
  /** The folder for sockets and state files. */
  readonly folder: string;
  /** The parts that were created before this one. Contains all parts once `start` is called. */
  readonly parts: readonly OptionalPart[];
}

/** The hooks with which an optional part extends the kubelet. */
export interface OptionalPart {
  /** Called before the first pod is admitted. */
  start?(signal: AbortSignal): Promise<void>;
  /** Background work that runs until the signal is aborted. */
  run?(signal: AbortSignal): Promise<void>;
  /** Called whenever this node's Node object changes. */
  onNode?(node: NodeObject): Promise<void>;
  /** A plugin type, and the drivers of that type that register with this optional part of the kubelet. */
  readonly drivers?: DriversOfType;
  readonly volumes?: DriverVolumes;
  readonly certificates?: CertificateSources;
  /**
   * The node's CPUs that can be assigned exclusively to a container. `cpusOf` returns the CPUs that a
   * container was assigned.
   */
  readonly assignableCpus?: readonly number[];
  cpusOf?(podUid: string, container: string): readonly number[];

  // The pod lifecycle hooks, in order.
  /** Resources that this part allocates individually, so that admission does not need to count them. */
  servedResources?(): readonly string[];
  /** Allocates what the pod needs, or returns why the pod is rejected. */
  admit?(pod: PodObject): Promise<Refusal | undefined>;
  /** Prepares the devices of the pod's ResourceClaims. No container starts until this succeeds. */
  prepareClaims?(pod: PodObject): Promise<void>;
  /** Returns the resources and runtime options that this part gives a container that is about to start. */
  grant?(pod: PodObject, container: ContainerSpec): Grant | Promise<Grant>;
  completeStatus?(status: PodStatus, pod: PodObject): PodStatus;
  /** Called when a pod has a new status, and when the kubelet has forgotten it. */
  onPodChange?(podUid: string): void;
  /** Returns the reason why a running pod cannot be resized, or undefined if it can. */
  resizeProblem?(wanted: PodObject, allocated: PodObject): string | undefined;
  /** Called when the pod has terminated, and again when it is deleted. */
  release?(podUid: string): Promise<void>;
  /**
   * Lists the pods that hold resources. The kubelet uses the list to release the resources of pods that were
   * deleted while it was down.
   */
  podUids?(): Promise<Iterable<string>>;
}

export interface Grant {
  readonly cpuset?: CpusetResources;
  readonly env?: readonly (readonly [name: string, value: string])[];
  readonly mounts?: readonly Mount[];
  readonly devices?: readonly DeviceMapping[];
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Reports whether the container, or by default any container of the pod, has CPUs of its own. */
export function hasExclusiveCpus(
  parts: readonly OptionalPart[],
  pod: PodObject,
  container?: ContainerSpec,
): boolean {
  const containers = container === undefined ? podContainers(pod).map(({ spec }) => spec) : [container];
  return parts.some((part) => containers.some(({ name }) => part.cpusOf?.(pod.metadata.uid, name).length));
}

/**
 * Builds the `UnexpectedAdmissionError` rejection for a pod whose devices, CPUs or memory could not be
 * allocated.
 */
export function allocationRefusal(error: unknown): Refusal {
  const message = `Allocate failed due to ${errorMessage(error)}, which is unexpected`;
  return { reason: 'UnexpectedAdmissionError', message };
}
