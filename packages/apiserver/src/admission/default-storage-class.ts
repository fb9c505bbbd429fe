import { defaultClassName, type PersistentVolumeClaim, StorageClass, wantsDefaultClass } from '@kubelab/api';
import { type AdmissionPlugin, isCoreObject } from '../contracts/admission.ts';
import type { DefaultClassDeps } from './default-class.ts';

/**
 * Assigns the default StorageClass to a new claim that does not specify a class. An empty `storageClassName`
 * is preserved, because it explicitly requests no class.
 */
export function defaultStorageClass({ lookup, upToDate }: DefaultClassDeps): AdmissionPlugin {
  return {
    name: 'DefaultStorageClass',
    async admit(attributes) {
      if (!isCoreObject(attributes, 'persistentvolumeclaims') || attributes.operation !== 'CREATE') return;
      const claim = attributes.object as PersistentVolumeClaim;
      if (!wantsDefaultClass(claim)) return;
      await upToDate();
      const found = defaultClassName(lookup.list(StorageClass));
      if (found !== undefined) claim.spec = { ...claim.spec, storageClassName: found };
    },
  };
}
