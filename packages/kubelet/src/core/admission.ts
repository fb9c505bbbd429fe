/** Kubelet admission, as in upstream: the node checks whether it can run a pod that was scheduled to it. */
import { hostPortsClash, hostPortsOf, nodeAffinityMatches, resourceAmounts, untolerated } from '@kubelab/api';
import { isCritical } from './eviction.ts';
import { extendedResources, isExtendedResource } from './node-status.ts';
import { missing, preemptibleBy, requestsOf, type Shortage, without } from './preemption.ts';
import type { NodeObject, PodObject } from './types.ts';

export interface Refusal {
  readonly reason: string;
  readonly message: string;
  /**
   * True if a running pod is stopped through no fault of its own. Only such a pod gets the condition
   * `DisruptionTarget`.
   */
  readonly isDisruption?: boolean;
}

/**
 * Returns the reason to reject the pod, or undefined to admit it. `others` are the node's admitted pods that
 * have not terminated. A critical pod is also admitted if preempting some of them would make room for it.
 */
export function admit(
  pod: PodObject,
  node: NodeObject | undefined,
  others: readonly PodObject[],
  allocatable: Readonly<Record<string, number>>,
  served: ReadonlySet<string> = new Set(),
): Refusal | undefined {
  const os = osRefusal(pod);
  if (os !== undefined) return os;
  const lacking = shortages(pod, node, others, allocatable, served);
  const [first] = lacking;
  if (first !== undefined && !isCritical(pod)) {
    const { name, requested, used, capacity } = first;
    const numbers = `requested: ${requested}, used: ${used}, capacity: ${capacity}`;
    return { reason: `OutOf${name}`, message: `Node didn't have enough resource: ${name}, ${numbers}` };
  }
  if (node !== undefined && !nodeAffinityMatches(pod, node))
    return predicateRefusal('NodeAffinity', "node(s) didn't match Pod's node affinity/selector");
  if (hostPortsClash(hostPortsOf(pod), others.flatMap(hostPortsOf)))
    return predicateRefusal('NodePorts', "node(s) didn't have free ports for the requested pod ports");
  // A toleration counts however short it is, and static pods tolerate every NoExecute taint.
  if (untolerated(node?.spec?.taints, pod.spec.tolerations, ['NoExecute']) !== undefined)
    return predicateRefusal('TaintToleration', "node(s) had taints that the pod didn't tolerate");
  return first === undefined ? undefined : preemptionRefusal(pod, others, lacking);
}

/**
 * Returns the resources of which the node has too little for the pod. It skips devices, which are assigned
 * individually, and extended resources that the node does not advertise.
 */
export function shortages(
  pod: PodObject,
  node: NodeObject | undefined,
  others: readonly PodObject[],
  allocatable: Readonly<Record<string, number>>,
  served: ReadonlySet<string>,
): Shortage[] {
  const taken = others.map(requestsOf);
  const offered = { ...resourceAmounts(extendedResources(node?.status)), ...allocatable };
  const claimed = pod.status?.extendedResourceClaimStatus?.requestMappings ?? [];
  return Object.entries(requestsOf(pod)).flatMap(([name, requested]) => {
    if (served.has(name) || claimed.some(({ resourceName }) => resourceName === name)) return [];
    // A static pod can start before the Node exists.
    const isOptional = node === undefined || name === 'pods' || isExtendedResource(name);
    const capacity = offered[name] ?? (isOptional ? Number.POSITIVE_INFINITY : 0);
    const used = taken.reduce((sum, each) => sum + (each[name] ?? 0), 0);
    return requested > 0 && used + requested > capacity ? [{ name, requested, used, capacity }] : [];
  });
}

function preemptionRefusal(
  pod: PodObject,
  others: readonly PodObject[],
  lacking: readonly Shortage[],
): Refusal | undefined {
  const left = without(lacking, preemptibleBy(pod, others));
  if (left.length === 0) return undefined;
  const amounts = left.map((shortage) => `(res: ${shortage.name}, q: ${missing(shortage)}), `).join('');
  return {
    reason: 'UnexpectedAdmissionError',
    message:
      'Unexpected error while attempting to recover from admission failure: preemption: error finding a set ' +
      `of pods to preempt: no set of running pods found to reclaim resources: [${amounts}]`,
  };
}

function predicateRefusal(reason: string, why: string): Refusal {
  return { reason, message: `Predicate ${reason} failed: ${why}` };
}

/** Rejects pods that require another operating system. */
function osRefusal({ metadata, spec }: PodObject): Refusal | undefined {
  const label = metadata.labels?.['kubernetes.io/os'];
  if (label !== undefined && label !== 'linux')
    return {
      reason: 'PodOSSelectorNodeLabelDoesNotMatch',
      message: "Failed to admit pod as the `kubernetes.io/os` label doesn't match node label",
    };
  if (spec.os === undefined || spec.os.name === 'linux') return undefined;
  return {
    reason: 'PodOSNotSupported',
    message: "Failed to admit pod as the OS field doesn't match node OS",
  };
}
