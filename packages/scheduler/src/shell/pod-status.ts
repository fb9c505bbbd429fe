import { Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { AnyPod } from '../core/pod-info.ts';

/**
 * Patches a pod's status. The patch includes the pod's UID, so it fails if the pod was recreated with the
 * same name.
 */
export function patchPodStatus(client: KubeClient, pod: AnyPod, status: object): Promise<unknown> {
  const { name, namespace, uid } = pod.metadata;
  return client.patch(Pod, { name, namespace }, { metadata: { uid }, status }, { subresource: 'status' });
}
