import type { Node } from '@kubelab/api';
import type { EventRecorder, Informer, InformerFactory, KubeClient } from '@kubelab/client';
import type { Clock, Logger, Metrics, Random } from '@kubelab/component-base';
import type { ImageSource } from './core/image-source.ts';
import type { PodWorkerRegistry } from './core/pod-worker-registry.ts';
import type { Runtime } from './core/runtime.ts';
import type { PodEvent, PodObject } from './core/types.ts';
import type { KubeletFlags } from './flags.ts';
import type { NodeFacts } from './machine/node-facts.ts';
import type { PodCidrFile } from './machine/pod-cidr.ts';

/** The options for creating a kubelet. */
export interface KubeletOptions {
  readonly flags: KubeletFlags;
  readonly facts: NodeFacts;
  readonly client: KubeClient;
  readonly runtime: Runtime;
  readonly imageSources: readonly ImageSource[];
  readonly podCidr: PodCidrFile;
  readonly clock: Clock;
  readonly log: Logger;
  readonly random: Random;
  /** The member's registry. If omitted, the kubelet creates one. */
  readonly metrics?: Metrics;
  /** If omitted, the kubelet creates its own informers. */
  readonly informers?: InformerFactory;
  readonly events?: EventRecorder;
  /** The version that the Node reports; by default kubelab's. */
  readonly kubeletVersion?: string;
}

/** The state and dependencies that all parts of one kubelet share. */
export interface KubeletContext extends KubeletOptions {
  readonly nodeName: string;
  readonly metrics: Metrics;
  readonly informers: InformerFactory;
  readonly nodes: Informer<Node>;
  /**
   * The pod workers of this node. They are created first, so that every other part of the kubelet can use
   * them.
   */
  readonly workers: PodWorkerRegistry;
  /**
   * False if the node skips writes that only report normal progress, to reduce the load on the API server.
   */
  readonly reportsProgress: boolean;
  /** True if a separately installed CNI plugin provides the pod network. */
  readonly usesCniPlugin: boolean;
  readonly logFiles: { run(signal: AbortSignal): Promise<void>; provideFor(pod: PodObject): Promise<void> };
  readonly events: EventRecorder;
  readonly event: PodEvent;
}
