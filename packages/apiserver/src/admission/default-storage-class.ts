import { type PersistentVolumeClaim, StorageClass, wantsDefaultClass } from '@kubelab/api';
import { type AdmissionPlugin, isCoreObject } from '../contracts/admission.ts';
import { type DefaultClassDeps, defaultClassName } from './default-class.ts';

const IS_DEFAULT = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

/**
 * Assigns the default StorageClass to a new claim that does not specify a class. An empty `storageClassName` is preserved, because it
 * explicitly requests no class.
 */
export function defaultStorageClass({ lookup, upToDate }: DefaultClassDeps): AdmissionPlugin {
  return {
    name: 'DefaultStorageClass',
    async admit(attributes) {
      if (!isCoreObject(attributes, 'persistentvolumeclaims') || attributes.operation !== 'CREATE') return;
      const claim = attributes.object as PersistentVolumeClaim;
      if (!wantsDefaultClass(claim)) return;
      await upToDate();
      const found = defaultClassName(lookup.list(StorageClass), IS_DEFAULT);
      if (found !== undefined) claim.spec = { ...claim.spec, storageClassName: found };
    },
  };
}
