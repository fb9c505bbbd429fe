import type { Semaphore } from '@kubelab/component-base/semaphore';
import type { KubeletContext } from '../context.ts';
import type { Backoff } from '../core/backoff.ts';
import type { EngineFeatures } from '../core/runtime.ts';
import { NO_FEATURES } from '../core/security-modules.ts';
import type { PodObject } from '../core/types.ts';
import type { ImageManager } from '../images/image-manager.ts';
import type { MirrorPods } from '../manifests/mirror-pods.ts';
import type { NodeNetwork } from '../network/node-network.ts';
import type { NodeReporter } from '../node/node-reporter.ts';
import type { PodCgroups } from '../node/pod-cgroups.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { TokenManager } from '../objects/token-manager.ts';
import type { OptionalPart } from '../optional/part.ts';
import type { VolumeManager } from '../volumes/volume-manager.ts';
import type { Prober } from './prober.ts';
import type { ServiceVariables } from './service-variables.ts';
import type { StatusWriter } from './status-writer.ts';
import type { UserNamespaces } from './user-namespaces.ts';

/** The parts of the kubelet on which pods depend. */
export interface PodManagerDeps extends KubeletContext {
  readonly reporter: NodeReporter;
  readonly network: NodeNetwork;
  readonly objects: ObjectStore;
  readonly tokens: TokenManager;
  readonly parts: readonly OptionalPart[];
  readonly images: ImageManager;
  readonly volumes: VolumeManager;
  /** Undefined if the kubelet is not allowed to create cgroups for pods. */
  readonly cgroups: PodCgroups | undefined;
  readonly userNamespaces: UserNamespaces;
  readonly prober: Prober;
  readonly mirrors: MirrorPods;
  readonly statuses: StatusWriter;
}

/** `PodManagerDeps`, plus the dependencies that only pod workers use. */
export interface PodDeps extends PodManagerDeps {
  /** The back-off of crash loops, whose keys begin with `uid/`. */
  readonly backoff: Backoff;
  /** Limits concurrent container starts, so that a burst of pods leaves enough CPU for the node itself. */
  readonly starts: Semaphore;
  readonly serviceVariables: ServiceVariables;
}

export function runtimeFeatures({ reporter }: PodDeps): EngineFeatures {
  return reporter.state.runtimeFeatures ?? NO_FEATURES;
}

/** Formats a pod as `web_default(uid)`, as upstream does in messages. */
export function podText(pod: PodObject): string {
  return `${pod.metadata.name}_${pod.metadata.namespace}(${pod.metadata.uid})`;
}
