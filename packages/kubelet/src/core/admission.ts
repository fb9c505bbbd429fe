/** Kubelet admission, as in upstream: the node checks whether it can run a pod that was scheduled to it. */
import { hostPortsClash, hostPortsOf, nodeAffinityMatches, podRequests, resourceAmounts } from '@kubelab/api';
import { extendedResources } from './node-status.ts';
import type { NodeObject, PodObject } from './types.ts';

export interface Refusal {
  readonly reason: string;
  readonly message: string;
  /** True if a running pod is stopped through no fault of its own. Only such a pod gets the condition `DisruptionTarget`. */
  readonly isDisruption?: boolean;
}

/**
 * Returns the reason to reject the pod, or undefined to admit it. `others` are the node's admitted pods that have not terminated.
 *
 * Device plugin resources are not counted, because devices are assigned individually. If a static pod starts before the Node object exists,
 * the checks of node labels and extended resources are skipped.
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
  if (node !== undefined && !nodeAffinityMatches(pod, node))
    return predicateRefusal('NodeAffinity', "node(s) didn't match Pod's node affinity/selector");
  const used = others.map(podRequests);
  const asked: Record<string, number> = { ...podRequests(pod), pods: 1 };
  const extended = resourceAmounts(extendedResources(node?.status));
  const claimed = pod.status?.extendedResourceClaimStatus?.requestMappings ?? [];
  const hasClaim = (name: string) => claimed.some(({ resourceName }) => resourceName === name);
  for (const [name, amount] of Object.entries(asked)) {
    if (served.has(name) || hasClaim(name) || (node === undefined && allocatable[name] === undefined))
      continue;
    const capacity = allocatable[name] ?? extended[name] ?? (name === 'pods' ? Number.POSITIVE_INFINITY : 0);
    const before = name === 'pods' ? others.length : used.reduce((sum, each) => sum + (each[name] ?? 0), 0);
    if (amount > 0 && before + amount > capacity) {
      return {
        reason: `OutOf${name}`,
        message:
          `Node didn't have enough resource: ${name}, ` +
          `requested: ${amount}, used: ${before}, capacity: ${capacity}`,
      };
    }
  }
  if (hostPortsClash(hostPortsOf(pod), others.flatMap(hostPortsOf))) {
    return predicateRefusal('NodePorts', "node(s) didn't have free ports for the requested pod ports");
  }
  return undefined;
}

function predicateRefusal(reason: string, why: string): Refusal {
  return { reason, message: `Predicate ${reason} failed: ${why}` };
}

/** Rejects pods that require another operating system. */
function osRefusal({ spec }: PodObject): Refusal | undefined {
  const label = spec.nodeSelector?.['kubernetes.io/os'];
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
