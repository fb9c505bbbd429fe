import { qualifiedResource } from '@kubelab/api';
import type { AdmissionPlugin } from '../contracts/admission.ts';

const FINALIZERS: Readonly<Record<string, string>> = {
  persistentvolumes: 'kubernetes.io/pv-protection',
  persistentvolumeclaims: 'kubernetes.io/pvc-protection',
  'volumeattributesclasses.storage.k8s.io': 'kubernetes.io/vac-protection',
};

/**
 * Adds a finalizer to volumes, claims and attribute classes, so that they remain while in use. Controllers
 * remove it afterwards.
 */
export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  admit(attributes) {
    const { operation, subresource, object } = attributes;
    if (operation !== 'CREATE' || subresource !== '' || object === undefined) return;
    const finalizer = FINALIZERS[qualifiedResource(attributes.resource)];
    const finalizers = object.metadata.finalizers ?? [];
    if (finalizer !== undefined && !finalizers.includes(finalizer))
      object.metadata.finalizers = [...finalizers, finalizer];
  },
};
