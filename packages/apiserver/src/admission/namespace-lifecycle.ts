import { errors, Namespace } from '@kubelab/api';
import { type AdmissionPlugin, type Attributes, isCore, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';
import { isReview } from './matching.ts';

/** Namespaces that the cluster needs, and that cannot be deleted. */
const PROTECTED_NAMESPACES = new Set(['default', 'kube-system', 'kube-public']);

/**
 * Rejects new objects in a namespace that is missing or terminating, and the deletion of system namespaces.
 */
export function namespaceLifecycle(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'NamespaceLifecycle',
    async admit(attributes) {
      const { operation, namespace, resource } = attributes;
      if (isCore(attributes, 'namespaces')) {
        if (operation === 'DELETE' && PROTECTED_NAMESPACES.has(attributes.name)) {
          throw refused(attributes, 'this namespace may not be deleted');
        }
        return;
      }
      if (!resource.namespaced || operation !== 'CREATE' || isReview(attributes)) return;
      const found = lookup.get(Namespace, namespace) ?? (await lookup.fresh(Namespace, namespace));
      if (found === undefined) throw errors.notFound(Namespace, namespace);
      if (found.metadata.deletionTimestamp !== undefined) throw terminating(attributes);
    },
  };
}

const TERMINATING = 'NamespaceTerminating';

function terminating(attributes: Attributes): Error {
  const { namespace } = attributes;
  const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
  const message = `namespace ${namespace} is being terminated`;
  return refused(attributes, why, [{ reason: TERMINATING, message, field: 'metadata.namespace' }]);
}
