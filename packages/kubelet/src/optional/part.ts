import { errorMessage } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import type { Refusal } from '../core/admission.ts';
import type { ContainerSpec, NodeObject, PodObject, PodStatus } from '../core/types.ts';
import type { NodeReporter } from '../node/node-reporter.ts';
import type { PluginSet, RegisteredPlugin } from '../plugins/plugin-set.ts';
import type { CpusetResources, DeviceMapping, Mount } from '../runtime/types.ts';
import type { DriverVolumes } from '../volumes/driver-volumes.ts';
import type { TokenManager } from '../volumes/token-manager.ts';

/** The argument of the `createPart` that the `part.ts` of each optional part exports. */
export interface PartContext extends KubeletContext {
  readonly reporter: NodeReporter;
  readonly tokens: TokenManager;
  /** The folder for sockets and state files. */
  readonly folder: string;
  /** The parts that were created before this one; from `start` on, all of them. */
  readonly parts: readonly OptionalPart[];
}

/** The places at which an optional part can take part in the kubelet's work. */
export interface OptionalPart {
  /** Called before the first pod is admitted. */
  start?(signal: AbortSignal): Promise<void>;
  /** Work that goes on until the signal is aborted. */
  run?(signal: AbortSignal): Promise<void>;
  /** Called with each change of the node's own Node. */
  onNode?(node: NodeObject): Promise<void>;
  /** The drivers that register with this part, and the type that they give themselves. */
  readonly drivers?: readonly [type: string, drivers: PluginSet<RegisteredPlugin>];
  readonly volumes?: DriverVolumes;
  /** The node's CPUs that containers could have for themselves, and those that one has. */
  readonly assignableCpus?: readonly number[];
  cpusOf?(podUid: string, container: string): readonly number[];

  // The life of a pod, in order.
  /** Resources that this part hands out one by one, so that admission need not count them. */
  servedResources?(): readonly string[];
  /** Assigns the pod what it needs, or returns why the node refuses it. */
  admit?(pod: PodObject): Promise<Refusal | undefined>;
  /** Makes the devices of the pod's ResourceClaims ready. No container starts while it throws. */
  prepareClaims?(pod: PodObject): Promise<void>;
  /** What a container that is about to start gets from this part. */
  grant?(pod: PodObject, container: ContainerSpec): Grant | Promise<Grant>;
  completeStatus?(status: PodStatus, pod: PodObject): PodStatus;
  /** Why a running pod cannot get other resources; undefined if it can. */
  resizeProblem?(pod: PodObject): string | undefined;
  /** Called when the pod has ended, and again when it is deleted. */
  release?(podUid: string): Promise<void>;
  /** Pods that hold something, so that those which were deleted while no kubelet ran are released too. */
  podUids?(): Promise<Iterable<string>>;
}

export interface Grant {
  readonly cpuset?: CpusetResources;
  readonly env?: readonly (readonly [name: string, value: string])[];
  readonly mounts?: readonly Mount[];
  readonly devices?: readonly DeviceMapping[];
  readonly annotations?: Readonly<Record<string, string>>;
}

/** The refusal of a pod whose devices, CPUs or memory could not be assigned. */
export function allocationRefusal(error: unknown): Refusal {
  const message = `Allocate failed due to ${errorMessage(error)}, which is unexpected`;
  return { reason: 'UnexpectedAdmissionError', message };
}
