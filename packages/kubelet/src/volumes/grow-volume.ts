import { bytesOf, PersistentVolumeClaim, storageCapacity } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { isRpcError } from '@kubelab/rpc';
import type { KubeletContext } from '../context.ts';
import type { PodObject } from '../core/types.ts';
import type { BoundClaim } from './claims.ts';

/** Conditions of a claim that are removed when its volume has the new size. */
const RESIZE_CONDITIONS = new Set([
  'Resizing',
  'FileSystemResizePending',
  'ControllerResizeError',
  'NodeResizeError',
]);

/**
 * Does the node's part of a volume expansion. After a resizer or an administrator has enlarged the
 * PersistentVolume, this expands the file system, and then writes the new size to the claim's status.
 * `expand` returns false if the node takes no part in the expansion. If it fails, the volume stays usable.
 */
export async function growVolume(
  { client, event }: Pick<KubeletContext, 'client' | 'event'>,
  pod: PodObject,
  { claim, volume }: BoundClaim,
  expand: (bytes: number) => Promise<boolean>,
): Promise<void> {
  if (storageCapacity(volume) <= bytesOf(claim.status?.capacity?.['storage'] ?? 0)) return;
  const { name, namespace, uid } = claim.metadata;
  const write = (status: object) =>
    client.patch(
      PersistentVolumeClaim,
      { name, namespace },
      { metadata: { uid }, status },
      { subresource: 'status', type: 'merge' },
    );
  const states = claim.status?.allocatedResourceStatuses;
  try {
    if (!(await expand(storageCapacity(volume)))) return;
  } catch (error) {
    const problem = `NodeExpandVolume failed for volume "${volume.metadata.name}" : ${errorMessage(error)}`;
    event(pod, 'Warning', 'VolumeResizeFailed', problem);
    const isFinal = isRpcError(error, 'INVALID_ARGUMENT', 'OUT_OF_RANGE', 'NOT_FOUND');
    const storage = isFinal ? 'NodeResizeInfeasible' : 'NodeResizeInProgress';
    if (states !== undefined && states['storage'] !== storage)
      await write({ allocatedResourceStatuses: { storage } });
    return;
  }
  await write({
    capacity: { storage: volume.spec.capacity?.['storage'] },
    conditions: (claim.status?.conditions ?? []).filter(({ type }) => !RESIZE_CONDITIONS.has(type)),
    ...(states === undefined ? {} : { allocatedResourceStatuses: { storage: null } }),
  });
  const message = `MountVolume.NodeExpandVolume succeeded for volume "${volume.metadata.name}"`;
  event(pod, 'Normal', 'FileSystemResizeSuccessful', message);
}
