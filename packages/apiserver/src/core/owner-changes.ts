import { type KubeObject, semanticEqual } from '@kubelab/api';

/**
 * Returns whether the objects differ only in ownerReferences and finalizers. The garbage collector must be
 * able to change these two fields even if it may not change the rest of the object.
 */
export function changesOnlyOwners(object: KubeObject, old: KubeObject): boolean {
  const { ownerReferences, finalizers, managedFields, resourceVersion } = old.metadata;
  const metadata = { ...object.metadata, ownerReferences, finalizers, managedFields, resourceVersion };
  return semanticEqual({ ...object, metadata }, old);
}
