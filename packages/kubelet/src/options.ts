import type { Taint } from '@kubelab/api';
import type { EventRecorder, InformerFactory, KubeClient } from '@kubelab/client';
import type { Clock, Logger } from '@kubelab/component-base';
import type { SystemInfo } from './core/node-status.ts';
import type { ImageSource } from './images/image-sources.ts';
import type { ManifestOptions } from './manifests/manifest-source.ts';
import type { NodeMaintenanceSettings } from './node/node-maintenance.ts';
import type { PodCidrFile } from './node/pod-cidr.ts';
import type { DnsConfig, Runtime } from './runtime/types.ts';
import type { TopologyManager } from './optional/topology-manager/topology-manager.ts';

/** What a kubelet is made of, and its settings. */
export interface KubeletOptions {
  readonly client: KubeClient;
  readonly informers: InformerFactory;
  readonly events: EventRecorder;
  readonly clock: Clock;
  readonly log: Logger;
  readonly runtime: Runtime;
  readonly imageSources: readonly ImageSource[];
  readonly podCidr: PodCidrFile;
  readonly system: SystemInfo;
  readonly nodeName: string;
  /** The InternalIP of the Node; with a comma one of each family. */
  readonly nodeIp: string;
  readonly port: number;
  readonly rootDir: string;
  /** kubelab's own paths, which pods may not mount. */
  readonly ownPaths: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly capacity: Readonly<Record<string, string>>;
  readonly kubeletVersion: string;
  readonly clusterDns: readonly string[];
  readonly clusterDomain: string;
  /** The node's own resolv.conf. */
  readonly nodeDns?: DnsConfig | undefined;
  readonly clusterCidr: string;
  readonly leaseDurationMs: number;
  readonly statusUpdateMs: number;
  readonly manageNetwork: boolean;
  readonly serializeImagePulls: boolean;
  readonly maxParallelStarts: number;
  readonly seccompDefault?: boolean;
  /** The part of the capacity that pods may use; default: all of it. */
  readonly allocatable?: Readonly<Record<string, string>>;
  /** The capacity without what is reserved for the system and for Kubernetes. */
  readonly unreserved?: Readonly<Record<string, string>>;
  /** A folder that all nodes of the lab share, for volumes that pods can use on any node. */
  readonly sharedVolumesDir?: string | undefined;
  /** The folder with the sockets and mounts of CSI drivers. If absent, CSI is not supported. */
  readonly pluginDir?: string | undefined;
  readonly podLogsDir?: string;
  /** The lowest OOM score that the node may give; 0 by default. */
  readonly oomScoreMin?: number | undefined;
  /** The parent of the pods' cgroups. If it is absent, pods have none. */
  readonly cgroupRoot?: string | undefined;
  readonly maintenance?: NodeMaintenanceSettings;
  /** Taints that the Node gets when it is created. */
  readonly taints?: readonly Taint[];
  /** False if the Node object is created elsewhere. */
  readonly registerNode?: boolean;
  readonly registeredPodCidr?: string | undefined;
  /** The manifests of static pods. */
  readonly manifests?: Pick<ManifestOptions, 'path' | 'url' | 'urlHeaders' | 'fileCheckMs' | 'httpCheckMs'>;
  readonly hasOwnMounts?: boolean;
  readonly topology?: TopologyManager | undefined;
}
