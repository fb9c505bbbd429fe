import { type PodGroup, qualifiedResource } from '@kubelab/api';
import type { AdmissionPlugin } from '../contracts/admission.ts';

/**
 * Adds a finalizer to a new PodGroup, so that it is not deleted while it has pods. A controller removes the
 * finalizer when the pods are gone.
 */
export const podGroupProtection: AdmissionPlugin = {
  name: 'PodGroupProtection',
  admit({ operation, subresource, resource, object }) {
    if (operation !== 'CREATE' || subresource !== '') return;
    if (qualifiedResource(resource) !== 'podgroups.scheduling.k8s.io') return;
    const { metadata } = object as PodGroup;
    metadata.finalizers = [...new Set(metadata.finalizers).add('scheduling.k8s.io/podgroup-protection')];
  },
};
