/**
 * Volume expansion controller — enlarges the volumes of claims that request more than they have. A volume
 * backed by a folder has no size limit, so only its recorded capacity changes. For other drivers, the
 * controller waits for the driver's own resizer.
 * Reads: persistentvolumeclaims, persistentvolumes, storageclasses (cache). Writes: persistentvolumes.
 * Invariants
 *   EXPAND-1  the capacity of a volume is never reduced
 */
import {
  objectKey,
  PersistentVolume,
  PersistentVolumeClaim,
  storageCapacity,
  StorageClass,
  storageClassOf,
  storageRequest,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { isOurs } from '../persistent-volume/provisioner.ts';
import type { CachedClaim } from '../persistent-volume/plan.ts';
import { patchSeen } from '../shared/writes.ts';

export function volumeExpandController({ client, informers, events }: ControllerDeps): ControllerSpec {
  const claims = informers.of(PersistentVolumeClaim);
  const volumes = informers.of(PersistentVolume);
  const storageClasses = informers.of(StorageClass);

  return {
    name: 'persistentvolume-expander',
    workers: 1,
    watch(enqueue) {
      const wake = (claim: CachedClaim) => {
        if (claim.status?.phase === 'Bound') enqueue(objectKey(claim));
      };
      claims.addHandler({ onAdd: wake, onUpdate: (_old, claim) => wake(claim) });
    },
    async reconcile(key) {
      const claim = claims.get(key);
      const volume = claim === undefined ? undefined : volumes.get(claim.spec?.volumeName ?? '');
      if (claim === undefined || volume === undefined) return done;
      if (storageRequest(claim) <= storageCapacity(volume)) return done; // EXPAND-1
      if (storageClasses.get(storageClassOf(claim))?.allowVolumeExpansion !== true) return done;
      if (!isOurs(volume.spec?.csi?.driver)) {
        events.event(
          claim,
          'Normal',
          'ExternalExpanding',
          'waiting for an external controller to expand this PVC',
        );
        return done;
      }
      const storage = claim.spec?.resources?.requests?.storage;
      await patchSeen(client, PersistentVolume, volume, { spec: { capacity: { storage } } });
      events.event(claim, 'Normal', 'VolumeResizeSuccessful', 'Resize volume succeeded');
      return done;
    },
  };
}
