import { type AdmissionPlugin, writtenPod } from '../contracts/admission.ts';

/**
 * Adds a toleration for each extended resource that a pod requests, because nodes with such hardware are
 * often tainted with the resource name.
 */
export const extendedResourceToleration: AdmissionPlugin = {
  name: 'ExtendedResourceToleration',
  admit(attributes) {
    const spec = writtenPod(attributes)?.spec;
    if (spec === undefined) return;
    const asked = [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ resources }) =>
      Object.keys(resources?.requests ?? {}),
    );
    for (const key of asked.filter((name) => name.includes('/') && !name.includes('kubernetes.io/'))) {
      const tolerations = spec.tolerations ?? [];
      if (!tolerations.some((one) => one.key === key && one.operator === 'Exists' && !one.effect))
        spec.tolerations = [...tolerations, { key, operator: 'Exists' }];
    }
  },
};
