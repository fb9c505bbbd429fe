import type { PersistentVolume } from '../generated/types.ts';
import { canonicalizeResources } from '../kinds/shared/resources.ts';
import { defaultDriverSources } from '../kinds/shared/volume-sources.ts';

export function defaultPersistentVolume(volume: PersistentVolume): void {
  volume.spec ??= {};
  volume.spec.persistentVolumeReclaimPolicy ||= 'Retain';
  volume.spec.volumeMode ??= 'Filesystem';
  canonicalizeResources(volume.spec.capacity);
  if (volume.spec.hostPath !== undefined) volume.spec.hostPath.type ??= '';
  defaultDriverSources(volume.spec);
  volume.status ??= {};
  volume.status.phase ||= 'Pending';
}
