import {
  attachmentName,
  type CSIDriver,
  type Node,
  type PersistentVolume,
  type VolumeAttachment,
} from '@kubelab/api';
import type { Cached } from '../../../shared/objects.ts';
import type { CachedPod } from '../../../shared/pods.ts';

/** The volumes of the lab's own classes are folders, which need not be attached. */
const OWN_DRIVERS = /(^|\.)storage\.kubelab\.dev$/;
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';
/** Time that a silent node gets to unmount a volume, as in upstream. */
export const UNMOUNT_MS = 6 * 60_000;

export interface WantedAttachment {
  /** Derived from volume, driver and node, so that an attachment cannot be created twice. */
  readonly name: string;
  readonly volume: string;
  readonly driver: string;
}

export interface AttachPlan {
  readonly create: readonly WantedAttachment[];
  readonly remove: readonly Cached<VolumeAttachment>[];
  /** Volumes that only one node may use and another one still has, with that node. */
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

/** By default, a driver's volumes have to be attached. */
function isAttached(name: string, { driver }: Pick<AttachSources, 'driver'>): boolean {
  return !OWN_DRIVERS.test(name) && driver(name)?.spec.attachRequired !== false;
}

/**
 * Whether the pod still uses its volumes. A pod that is being deleted uses them until its kubelet has removed it. That does not hold for a
 * node that is out of service or has been silent for long.
 */
export function holdsVolumes(pod: CachedPod, node: Cached<Node> | undefined, nowMs: number): boolean {
  if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') return false;
  const { deletionTimestamp } = pod.metadata;
  if (deletionTimestamp === undefined) return true;
  if (node === undefined) return false;
  if (node.spec.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true) return false;
  const isReady = node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
  return isReady === true || nowMs - Date.parse(deletionTimestamp) < UNMOUNT_MS;
}
