import type { Pod } from '../generated/types.ts';
import type { NewMeta } from '../meta.ts';
import { isConditionTrue, type WithConditions } from './conditions.ts';
import type { DeepReadonly } from './deep-readonly.ts';

type AnyPod = DeepReadonly<Pod>;

export function isTerminating(object: {
  readonly metadata: { readonly deletionTimestamp?: string | null | undefined };
}): boolean {
  return (object.metadata.deletionTimestamp ?? null) !== null;
}

/** Whether the pod has succeeded or failed. */
export function isPodTerminal(pod: {
  readonly status?: { readonly phase?: string | undefined } | undefined;
}): boolean {
  return pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed';
}

/** Whether the pod counts as a replica: it is neither terminal nor being deleted. */
export function isPodActive(pod: AnyPod): boolean {
  return !isPodTerminal(pod) && !isTerminating(pod);
}

export function isPodReady(pod: WithConditions | undefined): boolean {
  return isConditionTrue(pod?.status?.conditions, 'Ready');
}

/** Reports whether an init container is a sidecar, that is, has `restartPolicy: Always`. */
export function isSidecar(container: { readonly restartPolicy?: string | undefined }): boolean {
  return container.restartPolicy === 'Always';
}

/** The `schedulerName` of pods that represent the lab's own processes. No real scheduler has this name. */
export const MEMBERS_SCHEDULER = 'kubelab-members';

/** The remedy for a user who expects the control plane to run in pods on a node. */
export const CONTROL_PLANE_HINT =
  'For a control plane that runs in pods on a node, create a lab with "kubelab up --like kubeadm --name kubeadm", ' +
  'or a kind cluster with KUBELAB_KIND_CONTROL_PLANE=pods';

/**
 * Whether the pod is a placeholder for one of the lab's own processes, such as an API server or a node's
 * kube-proxy. Such a pod runs no containers. Its status is written by the supervisor of the process, so
 * kubelets and controllers ignore it.
 */
export function isMemberPod(pod: {
  readonly spec?: { readonly schedulerName?: string | undefined } | undefined;
}): boolean {
  return pod.spec?.schedulerName === MEMBERS_SCHEDULER;
}

/**
 * The name by which the supervisor knows a member's pod, such as `etcd-1`. The pod may be named after a node.
 */
export function memberPodId({
  metadata: { name, labels, annotations },
}: {
  readonly metadata: DeepReadonly<NewMeta>;
}): string {
  const index = /-\d+$/.exec(annotations?.['kubelab.dev/member'] ?? '')?.[0];
  return labels?.['tier'] === 'control-plane' && index ? `${labels['component']}${index}` : (name ?? '');
}

/**
 * An annotation on pods in `kube-system`. It names a container that the node does not start, because kubelab
 * runs a built-in component in its place.
 */
export const BUILT_IN_CONTAINER = 'kubelab.dev/built-in-container';

/**
 * Returns the name of the pod's container that kubelab replaces with a built-in component. Used for add-ons
 * such as `coredns` in clusters created by `kubelab kind`, and for minikube's add-ons.
 */
export function builtInContainer({
  metadata,
}: {
  readonly metadata: DeepReadonly<NewMeta>;
}): string | undefined {
  const name = metadata.annotations?.[BUILT_IN_CONTAINER];
  const namespace = name === 'controller' ? 'ingress-nginx' : 'kube-system';
  return metadata.namespace === namespace ? name : undefined;
}

/** Whether the pod represents a static pod, which is defined by a file on the node. */
export function isMirrorPod(pod: AnyPod): boolean {
  return pod.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined;
}

/**
 * The annotation of metrics from hollow nodes. They run no processes, so their usage is declared, not
 * measured.
 */
export const DECLARED_USAGE = 'kubelab.dev/usage';
