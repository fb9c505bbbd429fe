import { type KubeObject, semanticEqual } from '@kubelab/api';

/**
 * Returns whether the objects differ only in ownerReferences and finalizers. The garbage collector changes these fields even on objects
 * that it cannot otherwise write.
 */
export function changesOnlyOwners(object: KubeObject, old: KubeObject): boolean {
  const { ownerReferences, finalizers, managedFields, resourceVersion } = old.metadata;
  const metadata = { ...object.metadata, ownerReferences, finalizers, managedFields, resourceVersion };
  return semanticEqual({ ...object, metadata }, old);
}
