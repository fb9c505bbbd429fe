import { attachedVolumeName, type Node, type PersistentVolume, type VolumeAttachment } from '@kubelab/api';
import type { Cached } from '../../../shared/objects.ts';

type AttachedVolume = { readonly name: string; readonly devicePath: string };

/** Computes `volumesAttached` of a node's status from its attachments. Undefined if the status is up to date. */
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
