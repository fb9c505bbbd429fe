import { amountOf, Node, type Pod, podRequests, semanticEqual } from '@kubelab/api';
import { type AdmissionPlugin, type Attributes, isCore, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

/** Rejects a resize that the pod's node could never apply, even if it ran no other pods. */
export function podResizeValidator(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'PodResizeValidator',
    validate(attributes) {
      const pod = resizedPod(attributes);
      return pod && nodeOf(pod, attributes, lookup).then((node) => checkNode(pod, node, attributes));
    },
  };
}

/** Returns the updated pod if the request resizes a pod that is bound to a node, and undefined otherwise. */
export function resizedPod(attributes: Attributes): Pod | undefined {
  if (attributes.subresource !== 'resize' || !isCore(attributes, 'pods')) return undefined;
  const pod = attributes.object as Pod;
  const isChanged = pod.metadata.generation !== attributes.old?.metadata.generation;
  return isChanged && pod.spec.nodeName ? pod : undefined;
}

/** Returns the pod's node. Rejects the request if the node does not exist. */
export async function nodeOf({ spec }: Pod, attributes: Attributes, lookup: Lookup): Promise<Node> {
  const node = await lookup.fresh(Node, spec.nodeName ?? '');
  if (node === undefined) throw refused(attributes, `node "${spec.nodeName}" not found`);
  return node;
}

function requestsOf({ spec }: Pod): object[] {
  return [spec, ...(spec.initContainers ?? []), ...spec.containers].map(
    ({ resources }) => resources?.requests ?? {},
  );
}

function checkNode(pod: Pod, { metadata, status }: Node, attributes: Attributes): void {
  const os = metadata.labels?.['kubernetes.io/os'] ?? 'linux';
  if (os !== 'linux') {
    const why = `pod resize is only supported on linux nodes, node "${metadata.name}" is "${os}"`;
    throw refused(attributes, why, [{ reason: 'UnsupportedPlatform' }]);
  }
  if (semanticEqual(requestsOf(pod), requestsOf(attributes.old as Pod))) return;

  const requests = podRequests(pod);
  const exceeded = ['cpu', 'memory'].flatMap((name) => {
    const requested = requests[name] ?? 0;
    const allocatable = amountOf(name, status?.allocatable?.[name] ?? 0);
    return requested > allocatable ? [`${name}, requested: ${requested}, allocatable: ${allocatable}`] : [];
  });
  if (exceeded.length === 0) return;
  const why = `node didn't have enough allocatable resources: ${exceeded.join('; ')}`;
  throw refused(attributes, why, [{ reason: 'NodeCapacity' }]);
}
