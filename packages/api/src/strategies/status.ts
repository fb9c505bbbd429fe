/** The initial status of an object, whatever its creator has written. */
import type { Namespace, Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../generated/types.ts';
import { type NamedResource, qualifiedResource } from '../errors.ts';
import { podQosClass } from '../helpers/pod-resources.ts';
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

function firstPodStatus(pod: Pod): Pod['status'] {
  const status: Pod['status'] = { phase: 'Pending', qosClass: podQosClass(pod) };
  if ((pod.spec.schedulingGates ?? []).length === 0) return status;
  const message = 'Scheduling is blocked due to non-empty scheduling gates';
  const lastTransitionTime = pod.metadata.creationTimestamp;
  status.conditions = [
    { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message, lastTransitionTime },
  ];
  return status;
}
