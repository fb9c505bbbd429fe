import { compareQuantities, type PersistentVolumeClaim, StorageClass, storageClassOf } from '@kubelab/api';
import { type AdmissionPlugin, isCoreObject, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

/** Rejects expanding a claim unless it is bound and its StorageClass sets `allowVolumeExpansion`. */
export function persistentVolumeClaimResize(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'PersistentVolumeClaimResize',
    async validate(attributes) {
      if (!isCoreObject(attributes, 'persistentvolumeclaims') || attributes.operation !== 'UPDATE') return;
      const claim = attributes.object as PersistentVolumeClaim;
      const old = attributes.old as PersistentVolumeClaim;
      const sizeOf = ({ spec }: PersistentVolumeClaim) => spec?.resources?.requests?.['storage'] ?? '0';
      if (compareQuantities(sizeOf(claim), sizeOf(old)) <= 0) return;
      if (old.status?.phase !== 'Bound')
        throw refused(attributes, 'Only bound persistent volume claims can be expanded');
      const name = storageClassOf(claim);
      const found = name ? await lookup.fresh(StorageClass, name) : undefined;
      if (name !== storageClassOf(old) || found?.allowVolumeExpansion !== true) {
        throw refused(
          attributes,
          'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize',
        );
      }
    },
  };
}
