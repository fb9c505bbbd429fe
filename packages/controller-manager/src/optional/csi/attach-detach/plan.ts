import {
  type AttachedVolume,
  attachedVolumeName,
  attachmentName,
  type CSIDriver,
  isNodeReady,
  isPodTerminal,
  type Node,
  OUT_OF_SERVICE,
  type PersistentVolume,
  type VolumeAttachment,
} from '@kubelab/api';
import type { Cached } from '../../../shared/objects.ts';
import type { CachedPod } from '../../../shared/pods.ts';

/** The volumes of the lab's own storage classes are directories, which need no attachment. */
const OWN_DRIVERS = /(^|\.)storage\.kubelab\.dev$/;
/** How long an unreachable node gets to unmount a volume, as in upstream. */
export const UNMOUNT_MS = 6 * 60_000;

export interface WantedAttachment {
  /**
   * The attachment's name. It is derived from the volume, driver and node, so that an attachment cannot be
   * created twice.
   */
  readonly name: string;
  readonly volume: string;
  readonly driver: string;
}

export interface AttachPlan {
  readonly create: readonly WantedAttachment[];
  readonly remove: readonly Cached<VolumeAttachment>[];
  /** Single-node volumes that are still attached to another node, with the name of that node. */
  readonly blocked: readonly { readonly volume: string; readonly node: string; readonly pod: CachedPod }[];
}

export interface AttachSources {
  readonly node: string;
  /** The pods on this node. */
  readonly pods: readonly CachedPod[];
  /** The attachments of all nodes. */
  readonly attachments: readonly Cached<VolumeAttachment>[];
  volumesOf(pod: CachedPod): readonly Cached<PersistentVolume>[];
  driver(name: string): Cached<CSIDriver> | undefined;
}

/** Decides which volumes one node needs, from the pods on it. */
export function planAttachments(sources: AttachSources): AttachPlan {
  const wanted = new Map<string, WantedAttachment>();
  const blocked: AttachPlan['blocked'][number][] = [];
  const known = new Set(sources.attachments.map(({ metadata }) => metadata.name));
  for (const pod of sources.pods) {
    for (const volume of sources.volumesOf(pod)) {
      const { csi, accessModes = [] } = volume.spec;
      if (csi === undefined || !isAttached(csi.driver, sources)) continue;
      const name = attachmentName(csi.driver, csi.volumeHandle, sources.node);
      const other = accessModes.some((mode) => mode.endsWith('Many'))
        ? undefined
        : sources.attachments.find(
            ({ spec }) =>
              spec.source.persistentVolumeName === volume.metadata.name && spec.nodeName !== sources.node,
          );
      if (other !== undefined && !known.has(name))
        blocked.push({ volume: volume.metadata.name, node: other.spec.nodeName, pod });
      else wanted.set(name, { name, volume: volume.metadata.name, driver: csi.driver });
    }
  }
  return {
    blocked,
    create: [...wanted.values()].filter(({ name }) => !known.has(name)),
    remove: sources.attachments.filter(
      ({ metadata, spec }) =>
        spec.nodeName === sources.node &&
        metadata.name.startsWith('csi-') &&
        metadata.deletionTimestamp === undefined &&
        !wanted.has(metadata.name),
    ),
  };
}

/** Whether a driver's volumes need to be attached, which is the default. */
function isAttached(name: string, { driver }: Pick<AttachSources, 'driver'>): boolean {
  return !OWN_DRIVERS.test(name) && driver(name)?.spec.attachRequired !== false;
}

/**
 * Whether the pod still uses its volumes. A terminating pod normally uses them until its kubelet has removed
 * it. They are released earlier if the node is out of service or has been unreachable for too long.
 */
export function holdsVolumes(pod: CachedPod, node: Cached<Node> | undefined, nowMs: number): boolean {
  if (isPodTerminal(pod)) return false;
  const { deletionTimestamp } = pod.metadata;
  if (deletionTimestamp === undefined) return true;
  if (node === undefined) return false;
  if (node.spec.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true) return false;
  return isNodeReady(node) || nowMs - Date.parse(deletionTimestamp) < UNMOUNT_MS;
}

/**
 * Computes `volumesAttached` of a node's status from its attachments. Undefined if the status is up to date.
 */
export function attachedVolumes(
  node: Cached<Node>,
  attachments: readonly Cached<VolumeAttachment>[],
  volume: (name: string) => Cached<PersistentVolume> | undefined,
): readonly AttachedVolume[] | undefined {
  const names = attachments
    .filter(({ spec, status }) => spec.nodeName === node.metadata.name && status?.attached === true)
    .flatMap(({ spec }) => {
      const { csi } = volume(spec.source.persistentVolumeName ?? '')?.spec ?? {};
      return csi === undefined ? [] : attachedVolumeName(csi.driver, csi.volumeHandle);
    })
    .toSorted();
  const told = (node.status?.volumesAttached ?? []).map(({ name }) => name).toSorted();
  return names.join() === told.join() ? undefined : names.map((name) => ({ name, devicePath: '' }));
}
