import { Node } from '@kubelab/api';
import {
  createEventRecorder,
  createInformerFactory,
  type EventRecorder,
  type Informer,
  type InformerFactory,
  type KubeClient,
} from '@kubelab/client';
import type { Clock, Logger, Random } from '@kubelab/component-base';
import { isStaticPod } from './core/static-pod.ts';
import { containerFieldPath, type PodEvent } from './core/types.ts';
import type { KubeletFlags } from './flags.ts';
import type { ImageSource } from './images/image-sources.ts';
import { linkingLogs } from './logs/log-links.ts';
import { keepingLogs } from './logs/removed-logs.ts';
import type { NodeFacts } from './node/node-facts.ts';
import type { PodCidrFile } from './node/pod-cidr.ts';
import { PodWorkers } from './pods/pod-workers.ts';
import type { Runtime } from './runtime/types.ts';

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
  /** If omitted, the kubelet creates its own informers. */
  readonly informers?: InformerFactory;
  readonly events?: EventRecorder;
  /** The version that the Node reports; by default kubelab's. */
  readonly kubeletVersion?: string;
}

/** The state and dependencies that all parts of one kubelet share. */
export interface KubeletContext extends KubeletOptions {
  readonly nodeName: string;
  readonly informers: InformerFactory;
  readonly nodes: Informer<Node>;
  /** The pod workers of this node. They are created first, so that every other part of the kubelet can use them. */
  readonly workers: PodWorkers;
  /** False if the node skips writes that only report normal progress, to reduce the load on the API server. */
  readonly reportsProgress: boolean;
  /** True if a separately installed CNI plugin provides the pod network. */
  readonly usesCniPlugin: boolean;
  readonly events: EventRecorder;
  readonly event: PodEvent;
}

export function createContext(options: KubeletOptions): KubeletContext {
  const { client, clock, flags, log, random } = options;
  const { nodeName } = options.facts;
  const informers = options.informers ?? createInformerFactory(client, { clock, log, random });
  // Watch other Nodes only if they are needed for pod routes, because the upstream API server lets a kubelet read only its own Node.
  const nodes = flags['manage-network']
    ? informers.of(Node)
    : informers.filtered(Node, { fieldSelector: `metadata.name=${nodeName}` });
  const workers = new PodWorkers();
  const runtime = linkingLogs(keepingLogs({ ...options, workers }), flags['pod-logs-dir'], log);
  const recorder =
    options.events ??
    createEventRecorder(client, { component: 'kubelet', host: nodeName, clock, random, log });
  const reportsProgress = !runtime.isHollow || flags['hollow-progress'];
  const events: EventRecorder = {
    event(about, type, reason, message) {
      if (reportsProgress || type !== 'Normal') recorder.event(about, type, reason, message);
    },
  };
  const event: PodEvent = (pod, type, reason, message, container) => {
    const fieldPath = containerFieldPath(pod, container);
    // Also log the events of static pods, because the API is down if such a pod is its server or etcd. `kubelab up` reads these lines.
    if (isStaticPod(pod))
      log[type === 'Normal' ? 'info' : 'warn'](message, {
        pod: pod.metadata.name,
        podUID: pod.metadata.uid,
        reason,
      });
    events.event({ apiVersion: 'v1', kind: 'Pod', metadata: pod.metadata, fieldPath }, type, reason, message);
  };
  const usesCniPlugin = !flags['manage-network'] && runtime.networkProblem !== undefined;
  return {
    ...options,
    nodeName,
    informers,
    nodes,
    workers,
    runtime,
    reportsProgress,
    usesCniPlugin,
    events,
    event,
  };
}
