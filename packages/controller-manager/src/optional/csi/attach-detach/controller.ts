/**
 * Attach-detach controller — asks the controllers of CSI drivers to attach volumes to the nodes whose pods
 * need them, and to detach them afterwards.
 * Reads: pods, nodes, claims, volumes, csidrivers, volumeattachments (cache).
 * Writes: volumeattachments, nodes/status (what is attached).
 * Invariants
 *   ATTACH-1  a volume that only one node at a time may use is attached to the next node only after it was
 *             detached from the first
 */
import {
  claimNamesOf,
  CSIDriver,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  VolumeAttachment,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type Result } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { indexByNode } from '../../../shared/node-index.ts';
import type { Cached } from '../../../shared/objects.ts';
import type { CachedPod } from '../../../shared/pods.ts';
import { allOrThrow } from '../../../shared/slow-start.ts';
import { onLatest } from '../../../shared/watching.ts';
import { deleteSeen, ifFree } from '../../../shared/writes.ts';
import { attachedVolumes, holdsVolumes, planAttachments } from './plan.ts';

const WORKERS = 4;
const RETRY_MS = 2000;
const SILENT_NODE_MS = 30_000;

export function attachDetachController({ client, informers, events, clock }: ControllerDeps): ControllerSpec {
  const pods = informers.of(Pod);
  const nodes = informers.of(Node);
  const claims = informers.of(PersistentVolumeClaim);
  const volumes = informers.of(PersistentVolume);
  const drivers = informers.of(CSIDriver);
  const attachments = informers.of(VolumeAttachment);
  const podsOn = indexByNode(pods);

  return {
    name: 'attachdetach-controller',
    workers: WORKERS,
    watch(enqueue) {
      onLatest(pods, (pod) => {
        if (pod.spec.nodeName !== undefined && claimNamesOf(pod).length > 0) enqueue(pod.spec.nodeName);
      });
      const ofAttachment = ({ spec }: Cached<VolumeAttachment>) => enqueue(spec.nodeName);
      attachments.addHandler({
        onAdd: ofAttachment,
        onUpdate: (old, now) => old.status?.attached !== now.status?.attached && ofAttachment(now),
        onDelete: ofAttachment,
      });
      nodes.addHandler({
        onUpdate: (old, node) => old.spec.taints !== node.spec.taints && enqueue(node.metadata.name),
      });
    },
    reconcile,
  };

  async function reconcile(node: string): Promise<Result> {
    const seen = nodes.get(node);
    const onNode = podsOn(node).filter((pod) => claimNamesOf(pod).length > 0);
    const plan = planAttachments({
      node,
      pods: onNode.filter((pod) => holdsVolumes(pod, seen, clock.now())),
      attachments: attachments.list(),
      volumesOf,
      driver: (name) => drivers.get(name),
    });
    if (seen !== undefined) await updateVolumesAttached(seen);
    for (const { volume, node: other, pod } of plan.blocked) {
      const why =
        `Volume is already exclusively attached to one node (${other}), ` +
        'waiting on detach before it can be attached to another node';
      // ATTACH-1
      events.event(pod, 'Warning', 'FailedAttachVolume', `Waiting for detach for volume "${volume}" ${why}`);
    }
    await allOrThrow([
      ...plan.create.map(({ name, volume, driver }) =>
        ifFree(() =>
          client.create(VolumeAttachment, {
            metadata: { name },
            spec: { attacher: driver, nodeName: node, source: { persistentVolumeName: volume } },
          }),
        ).catch((error: unknown) => {
          const message = `AttachVolume.Attach failed for volume "${volume}" : ${errorMessage(error)}`;
          for (const pod of onNode)
            if (volumesOf(pod).some(({ metadata }) => metadata.name === volume))
              events.event(pod, 'Warning', 'FailedAttachVolume', message);
          throw error;
        }),
      ),
      ...plan.remove.map((attachment) => deleteSeen(client, VolumeAttachment, attachment)),
    ]);
    if (plan.blocked.length > 0) return { requeueAfterMs: RETRY_MS };
    // The claim cache may lag behind the pod cache, so retry if a pod's volumes are not all known yet.
    if (onNode.some((pod) => volumesOf(pod).length < claimNamesOf(pod).length))
      return { requeueAfterMs: RETRY_MS };
    // While a pod is terminating, check again later. If its node is unreachable, the volumes must be detached
    // after a timeout.
    const isLeaving = onNode.some(({ metadata }) => metadata.deletionTimestamp !== undefined);
    return isLeaving ? { requeueAfterMs: SILENT_NODE_MS } : done;
  }

  async function updateVolumesAttached(node: Cached<Node>): Promise<void> {
    const volumesAttached = attachedVolumes(node, attachments.list(), (name) => volumes.get(name));
    if (volumesAttached === undefined) return;
    const { name, uid } = node.metadata;
    const patch = { metadata: { uid }, status: { volumesAttached } };
    await client.patch(Node, { name }, patch, { subresource: 'status', type: 'merge' });
  }

  function volumesOf(pod: CachedPod): Cached<PersistentVolume>[] {
    return claimNamesOf(pod).flatMap((name) => {
      const volumeName = claims.get(`${pod.metadata.namespace}/${name}`)?.spec?.volumeName;
      return volumeName === undefined ? [] : (volumes.get(volumeName) ?? []);
    });
  }
}
