import { isStatus, Pod } from '@kubelab/api';
import { type KubeClient, TransportError } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';
import type { BindPlugin } from '../core/framework.ts';
import type { AnyPod } from '../core/pod-info.ts';

const LOOKUP_RETRY_MS = 1000;

/** The API server also responds with such an error if it does not know whether etcd has committed a write. */
const isServerError = (error: unknown) => isStatus(error) && error.code >= 500;

/**
 * Upstream's DefaultBinder: POST pods/<name>/binding. The request includes the pod's UID, so it fails if the
 * pod was recreated with the same name.
 */
export function defaultBinder(client: KubeClient, clock: Clock): BindPlugin {
  return {
    name: 'DefaultBinder',
    async bind(pod, nodeName) {
      const { name, namespace, uid } = pod.metadata;
      const target = { apiVersion: 'v1', kind: 'Node', name: nodeName };
      const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace, uid }, target };
      try {
        await client.createSubresource(Pod, { name, namespace }, 'binding', binding);
      } catch (error) {
        if (!(error instanceof TransportError ? error.maybeSent : isServerError(error))) throw error;
        // The binding may have succeeded despite the error, so keep the pod's resources reserved until the
        // API server says whether the pod is bound.
        if (!(await isBoundTo(client, clock, pod, nodeName))) throw error;
      }
    },
  };
}

async function isBoundTo(client: KubeClient, clock: Clock, pod: AnyPod, nodeName: string): Promise<boolean> {
  const { name, namespace, uid } = pod.metadata;
  for (;;) {
    try {
      const now = await client.get(Pod, { name, namespace });
      return now.metadata.uid === uid && now.spec.nodeName === nodeName;
    } catch (error) {
      if (isStatus(error, 'NotFound')) return false;
      if (isServerError(error)) await clock.sleep(LOOKUP_RETRY_MS);
      // After a transport error, try again without a delay. The client only throws that error after it has
      // retried on every server.
      else if (!(error instanceof TransportError)) throw error;
    }
  }
}
