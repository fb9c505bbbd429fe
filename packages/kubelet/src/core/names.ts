import { fnv1a32 } from '@kubelab/api';
import type { PodIdentity } from './runtime.ts';
import type { ContainerSpec } from './types.ts';

/**
 * The labels that a restarted kubelet uses to recognize its containers. The first six are the same as
 * upstream's.
 */
export const LABEL = {
  podName: 'io.kubernetes.pod.name',
  podNamespace: 'io.kubernetes.pod.namespace',
  podUid: 'io.kubernetes.pod.uid',
  containerName: 'io.kubernetes.container.name',
  type: 'io.kubernetes.docker.type',
  sandboxId: 'io.kubernetes.sandbox.id',
  hash: 'annotation.io.kubernetes.container.hash',
  /**
   * The container's node. Several kubelets may share an engine, and each one ignores the containers of the
   * others.
   */
  node: 'kubelab.node',
} as const;

export const SANDBOX_CONTAINER = 'POD';

export function labelsOf(
  pod: PodIdentity,
  container: string,
  type: string,
  node: string,
): Record<string, string> {
  return {
    [LABEL.podName]: pod.name,
    [LABEL.podNamespace]: pod.namespace,
    [LABEL.podUid]: pod.uid,
    [LABEL.containerName]: container,
    [LABEL.type]: type,
    [LABEL.node]: node,
  };
}

export function podOf(labels: Readonly<Record<string, string>>): PodIdentity {
  return {
    name: labels[LABEL.podName] ?? '',
    namespace: labels[LABEL.podNamespace] ?? '',
    uid: labels[LABEL.podUid] ?? '',
  };
}

/** Returns a container name in the dockershim format, such as `k8s_web_web-0_default_<uid>_0`. */
export function containerName(pod: PodIdentity, container: string, attempt: number): string {
  return ['k8s', container, pod.name, pod.namespace, pod.uid, attempt].join('_');
}

/** Extracts the attempt number from a name that `containerName` created. Returns 0 for any other name. */
export function attemptOf(name: string): number {
  const parts = name.replace(/^\//, '').split('_');
  const attempt = Number(parts[5]);
  return parts[0] === 'k8s' && Number.isInteger(attempt) ? attempt : 0;
}

/** Returns an FNV-1a hash of the fields whose change requires a restart: name and image, as in upstream. */
export function containerHash(container: ContainerSpec): string {
  return fnv1a32(Buffer.from(JSON.stringify([container.name, container.image]))).toString(16);
}

/** Returns the name of a pod's log folder, which is `<namespace>_<pod>_<uid>` as in upstream. */
export function podLogFolder({ namespace, name, uid }: PodIdentity): string {
  return [namespace, name, uid].join('_');
}

export function podUidOfFolder(folder: string): string {
  return folder.slice(folder.lastIndexOf('_') + 1);
}

/** Returns the path of a container's log file: `<pod log folder>/<container>/<attempt>.log`. */
export function containerLogPath(
  root: string,
  { pod, name, attempt }: { readonly pod: PodIdentity; readonly name: string; readonly attempt: number },
): string {
  return [root, podLogFolder(pod), name, `${attempt}.log`].join('/');
}
