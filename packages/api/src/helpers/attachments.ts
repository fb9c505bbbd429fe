/** The names under which CSI volumes are attached to nodes. */
import { createHash } from 'node:crypto';

/**
 * Returns the name of a VolumeAttachment. The attach-detach controller, the CSI driver and the kubelet each
 * compute this name to find the same object.
 */
export function attachmentName(driver: string, volumeHandle: string, node: string): string {
  return `csi-${createHash('sha256').update(`${volumeHandle}${driver}${node}`).digest('hex')}`;
}

/** Returns the name under which a CSI volume appears in a Node's `volumesInUse` and `volumesAttached`. */
export function attachedVolumeName(driver: string, volumeHandle: string): string {
  return `kubernetes.io/csi/${driver}^${volumeHandle}`;
}
