/** The initial status of an object, whatever its creator has written. */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type { Namespace, Node, PersistentVolume, PersistentVolumeClaim } from '../generated/types.ts';
import { firstPodStatus } from '../kinds/core/pod/strategy.ts';
import type { KubeObject } from '../meta.ts';

type First = (object: never) => unknown;

/** Kinds with required counters or a phase. The initial status of all others is `{}`. */
const FIRST: Readonly<Record<string, First>> = {
  pods: firstPodStatus,
  namespaces: (): Namespace['status'] => ({ phase: 'Active' }),
  // A kubelet registers its node together with its status.
  nodes: (node: Node) => node.status ?? {},
  persistentvolumeclaims: (): PersistentVolumeClaim['status'] => ({ phase: 'Pending' }),
  persistentvolumes: ({ metadata }: PersistentVolume): PersistentVolume['status'] => ({
    phase: 'Pending',
    lastPhaseTransitionTime: metadata.creationTimestamp,
  }),
  replicationcontrollers: () => ({ replicas: 0 }),
  services: () => ({ loadBalancer: {} }),
  'daemonsets.apps': () => ({
    currentNumberScheduled: 0,
    desiredNumberScheduled: 0,
    numberMisscheduled: 0,
    numberReady: 0,
  }),
  'replicasets.apps': () => ({ replicas: 0 }),
  'statefulsets.apps': () => ({ availableReplicas: 0, replicas: 0 }),
  'horizontalpodautoscalers.autoscaling': () => ({ desiredReplicas: 0 }),
  'poddisruptionbudgets.policy': () => ({
    currentHealthy: 0,
    desiredHealthy: 0,
    disruptionsAllowed: 0,
    expectedPods: 0,
  }),
  'ingresses.networking.k8s.io': () => ({ loadBalancer: {} }),
};

export function firstStatus(rt: NamedResource, object: KubeObject): unknown {
  // The key has selected the function for exactly this kind.
  return FIRST[qualifiedResource(rt)]?.(object as never) ?? {};
}
