import { errors, Namespace } from '@kubelab/api';
import type { AdmissionPlugin } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

/** Rejects every write in a namespace that does not exist, deletions included. */
export function namespaceExists(lookup: Lookup): AdmissionPlugin {
  return {
    name: 'NamespaceExists',
    async validate({ operation, resource, namespace }) {
      if (operation === 'CONNECT' || !resource.namespaced || namespace === '') return;
      const found = lookup.get(Namespace, namespace) ?? (await lookup.fresh(Namespace, namespace));
      if (found === undefined) throw errors.notFound(Namespace, namespace);
    },
  };
}
