import type { KubeClient } from '@kubelab/client';
import type { Clock, Logger } from '@kubelab/component-base';
import type { Backoff } from '../core/backoff.ts';
import type { FieldContext } from '../core/field-ref.ts';
import type { NodeSize } from '../core/resources.ts';
import type { Semaphore } from '../core/semaphore.ts';
import type { NodeObject, PodObject, PodStatus } from '../core/types.ts';
import type { ClaimManager } from '../optional/devices/claim-manager.ts';
import type { DeviceManager } from '../optional/devices/device-manager.ts';
import type { ImageManager } from '../images/image-manager.ts';
import type { PodCgroups } from '../node/pod-cgroups.ts';
import type { DnsConfig, Runtime } from '../runtime/types.ts';
import type { TopologyManager } from '../optional/topology-manager/topology-manager.ts';
import type { ObjectStore } from '../volumes/object-store.ts';
import type { TokenManager } from '../volumes/token-manager.ts';
import type { VolumeManager } from '../volumes/volume-manager.ts';
import type { Prober } from './prober.ts';
import type { StatusWriter } from './status-writer.ts';

/** Information about the node that pods depend on. */
export interface NodeFacts {
  readonly nodeName: string;
  readonly hostIp: string;
  /** All addresses of the node, `hostIp` first. */
  readonly hostIps: readonly string[];
  readonly clusterDns: readonly string[];
  readonly clusterDomain: string;
  /** The node's own resolv.conf. */
  readonly nodeDns?: DnsConfig | undefined;
  /** The folders for `Localhost` seccomp profiles, the usual one first. */
  readonly seccompDirs: readonly string[];
  /** Whether containers without a profile get the engine's default profile instead of none. */
  readonly seccompDefault: boolean;
  /** The resources of the whole node, including reserved ones. */
  readonly size: NodeSize;
  /** By resource name: cpu in thousandths, others in whole units. */
  readonly allocatable: Readonly<Record<string, number>>;
}

/** The dependencies of all code that handles pods. */
export interface PodDeps {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly runtime: Runtime;
  readonly images: ImageManager;
  readonly volumes: VolumeManager;
  /** Absent where the kubelet has no cgroup below which it may make others. */
  readonly cgroups?: PodCgroups | undefined;
  /** Absent where no device plugins are served. */
  readonly devices?: DeviceManager | undefined;
  /** Absent where no drivers of dynamic resources are served. */
  readonly claims?: ClaimManager | undefined;
  /** Absent where all containers share all CPUs and NUMA nodes. */
  readonly topology?: TopologyManager | undefined;
  readonly objects: ObjectStore;
  readonly tokens: TokenManager;
  readonly prober: Prober;
  readonly statuses: StatusWriter;
  readonly facts: NodeFacts;
  /** The back-off of crash loops, keyed by `uid/container`. */
  readonly backoff: Backoff;
  /** Limits the number of concurrent starts, because they need CPU, and many pods at once must leave enough for the node itself. */
  readonly starts: Semaphore;
  readonly node: () => NodeObject | undefined;
  /** Pods of this node that were admitted and have not ended. */
  readonly admitted: () => readonly PodObject[];
  /** True if the node is shutting down and admits no new pods. */
  readonly isShuttingDown: () => boolean;
  readonly pressureRefusal: (pod: PodObject) => string | undefined;
  readonly serviceEnv: (pod: PodObject) => Map<string, string>;
  /** Called with each new status, because the pod's address may be new to the network. */
  readonly onStatus: (pod: PodObject, status: PodStatus) => void;
  /** `container`: the name of the one that the event is about, if it is not about the whole pod. */
  readonly event: (
    pod: PodObject,
    type: 'Normal' | 'Warning',
    reason: string,
    message: string,
    container?: string,
  ) => void;
}

export function fieldContext(facts: NodeFacts, pod: PodObject, podIps: readonly string[]): FieldContext {
  return {
    pod,
    podIps,
    hostIps: facts.hostIps,
    allocatable: {
      cpuMillis: facts.allocatable['cpu'] ?? 0,
      memoryBytes: facts.allocatable['memory'] ?? 0,
      ephemeralStorageBytes: facts.allocatable['ephemeral-storage'] ?? 0,
    },
  };
}

/** `web_default(uid)`, the form in which upstream names pods in messages. */
export function podText(pod: PodObject): string {
  return `${pod.metadata.name}_${pod.metadata.namespace}(${pod.metadata.uid})`;
}
