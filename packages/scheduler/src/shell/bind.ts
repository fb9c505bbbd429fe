import {
  BOUND_BY_CONTROLLER,
  claimNamesOf,
  claimRefOf,
  type DeepReadonly,
  isStatus,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  SELECTED_NODE,
} from '@kubelab/api';
import { type KubeClient, TransportError } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';
import type { BindPlugin, ClusterObjects, PreBindPlugin } from '../core/framework.ts';
import type { AnyPod } from '../core/pod-info.ts';
import { volumeOnNode, waitsForConsumer } from '../filters/volume-binding.ts';

/**
 * Upstream's DefaultBinder: POST pods/<name>/binding. The request includes the pod's UID, so it fails if the pod was recreated with the
 * same name.
 */
export function defaultBinder(client: KubeClient): BindPlugin {
  return {
    name: 'DefaultBinder',
    async bind(pod, nodeName) {
      const { name, namespace, uid } = pod.metadata;
      const target = { apiVersion: 'v1', kind: 'Node', name: nodeName };
      const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace, uid }, target };
      try {
        await client.createSubresource(Pod, { name, namespace }, 'binding', binding);
      } catch (error) {
        if (!(error instanceof TransportError) || !error.maybeSent) throw error;
        // The binding may have succeeded despite the error, so keep the pod's resources reserved until the API server says whether the pod
        // is bound.
        if (!(await isBoundTo(client, pod, nodeName))) throw error;
      }
    },
  };
}

async function isBoundTo(client: KubeClient, pod: AnyPod, nodeName: string): Promise<boolean> {
  const { name, namespace, uid } = pod.metadata;
  for (;;) {
    try {
      const now = await client.get(Pod, { name, namespace });
      return now.metadata.uid === uid && now.spec.nodeName === nodeName;
    } catch (error) {
      if (isStatus(error, 'NotFound')) return false;
      // After a transport error, try again without a delay. The client only throws that error after it has retried on every server.
      if (!(error instanceof TransportError)) throw error;
    }
  }
}

const CLAIM_POLL_MS = 500;
const CLAIM_TIMEOUT_MS = 10 * 60_000;

/**
 * Reserves the volume for the claim, with the volume's resourceVersion as a precondition. If two pods want the same volume, the second
 * write fails and that pod is rescheduled.
 */
async function reserveVolume(
  client: KubeClient,
  volume: DeepReadonly<PersistentVolume>,
  claim: DeepReadonly<PersistentVolumeClaim>,
): Promise<void> {
  if (volume.spec?.claimRef?.uid === claim.metadata.uid) return;
  const { uid, resourceVersion } = volume.metadata;
  const annotations = { [BOUND_BY_CONTROLLER]: 'yes' };
  const patch = { metadata: { uid, resourceVersion, annotations }, spec: { claimRef: claimRefOf(claim) } };
  await client.patch(PersistentVolume, { name: volume.metadata.name }, patch, { type: 'merge' });
}

/** Sets the selected node on claims that wait for their first consumer, and waits until they are bound. */
export function volumePreBind(client: KubeClient, objects: ClusterObjects, clock: Clock): PreBindPlugin {
  const openClaims = (pod: AnyPod) =>
    claimNamesOf(pod).filter((name) => {
      const claim = objects.volumeClaim(pod.metadata.namespace ?? '', name);
      return claim !== undefined && (claim.spec?.volumeName ?? '') === '' && waitsForConsumer(claim, objects);
    });
  return {
    name: 'VolumeBinding',
    hasWork: (pod) => openClaims(pod).length > 0,
    async preBind(pod, nodeName, signal) {
      const { namespace = '' } = pod.metadata;
      const open = openClaims(pod);
      const node = objects.node(nodeName);
      for (const name of open) {
        const claim = objects.volumeClaim(namespace, name);
        const volume =
          claim === undefined || node === undefined ? undefined : volumeOnNode(claim, node, objects);
        if (claim !== undefined && volume !== undefined) await reserveVolume(client, volume, claim);
        else {
          const patch = { metadata: { annotations: { [SELECTED_NODE]: nodeName } } };
          await client.patch(PersistentVolumeClaim, { name, namespace }, patch, { type: 'merge' });
        }
      }
      const deadlineMs = clock.monotonic() + CLAIM_TIMEOUT_MS;
      const isBound = (name: string) => objects.volumeClaim(namespace, name)?.status?.phase === 'Bound';
      while (!open.every(isBound)) {
        if (clock.monotonic() > deadlineMs)
          throw new Error('binding volumes: timed out waiting for the condition');
        await clock.sleep(CLAIM_POLL_MS, signal);
      }
    },
  };
}
