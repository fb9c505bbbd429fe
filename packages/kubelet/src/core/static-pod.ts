/**
 * Static pods, which a node runs from its own manifests, and their mirror pods in the API. Upstream:
 * `kubelet/config/common.go`.
 */
import type { NewObject, Pod } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import type { NodeObject, PodObject } from './types.ts';

const CONFIG_HASH = 'kubernetes.io/config.hash';
export const CONFIG_MIRROR = 'kubernetes.io/config.mirror';
export const CONFIG_SOURCE = 'kubernetes.io/config.source';

export interface StaticPodOrigin {
  readonly source: 'file' | 'http';
  readonly nodeName: string;
  /** A hash of the manifest's path and content. A changed manifest is a different pod. */
  readonly hash: string;
}

/**
 * Converts the pod in a manifest to a static pod: binds it to this node, and appends the node's name to the
 * pod's name.
 */
export function staticPod(pod: Pod, { source, nodeName, hash }: StaticPodOrigin): PodObject {
  const { name, namespace, labels, annotations } = pod.metadata;
  return {
    ...pod,
    metadata: {
      name: `${name}-${nodeName.toLowerCase()}`,
      namespace: namespace === undefined || namespace === '' ? 'default' : namespace,
      uid: hash,
      resourceVersion: '',
      creationTimestamp: '',
      ...(labels === undefined ? {} : { labels }),
      annotations: { ...annotations, [CONFIG_HASH]: hash, [CONFIG_SOURCE]: source },
    },
    spec: {
      ...pod.spec,
      nodeName,
      // Taints must not evict the pod, because no other node could run it.
      tolerations: [...(pod.spec.tolerations ?? []), { operator: 'Exists', effect: 'NoExecute' }],
    },
    status: { phase: 'Pending' },
  };
}

export function isStaticPod({ metadata }: PodObject): boolean {
  // The annotation alone proves nothing, because any user can set it on a pod in the API.
  return metadata.annotations?.[CONFIG_SOURCE] !== undefined && isStaticUid(metadata.uid);
}

/**
 * Builds the mirror pod that represents a static pod in the API. The Node owns the mirror pod, so they are
 * deleted together.
 */
export function mirrorOf(pod: PodObject, node: NodeObject | undefined): NewObject<Pod> {
  const { name, namespace, labels, annotations, uid } = pod.metadata;
  const owner = node && { apiVersion: 'v1', kind: 'Node', name: node.metadata.name, uid: node.metadata.uid };
  const mirror: DeepReadonly<NewObject<Pod>> = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      ...(labels === undefined ? {} : { labels }),
      annotations: { ...annotations, [CONFIG_MIRROR]: uid },
      ...(owner === undefined ? {} : { ownerReferences: [{ ...owner, controller: true }] }),
    },
    spec: pod.spec,
  };
  return structuredClone(mirror) as NewObject<Pod>;
}

/**
 * Reports whether the uid belongs to a static pod. A static pod's uid is a hash, whereas the API server
 * assigns UUIDs.
 */
export function isStaticUid(uid: string): boolean {
  return /^[0-9a-f]{32}$/.test(uid);
}

/** Returns the uid of the static pod that a mirror pod represents. */
export function mirroredUid(pod: PodObject): string | undefined {
  return pod.metadata.annotations?.[CONFIG_MIRROR];
}
