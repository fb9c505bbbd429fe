import { Namespace } from '@kubelab/api';
import type { AdmissionPlugin } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';

/** Creates the namespace of a new object if it does not exist. */
export function namespaceAutoProvision(deps: {
  readonly lookup: Lookup;
  readonly createNamespace: (name: string) => Promise<void>;
}): AdmissionPlugin {
  return {
    name: 'NamespaceAutoProvision',
    async admit({ operation, resource, namespace, isDryRun }) {
      if (operation !== 'CREATE' || !resource.namespaced || isDryRun) return;
      const found = await deps.lookup.fresh(Namespace, namespace);
      if (found === undefined) await deps.createNamespace(namespace);
    },
  };
}
