import type { Service } from '@kubelab/api';
import { type AdmissionPlugin, isCore, refused } from '../contracts/admission.ts';

/**
 * Rejects new `externalIPs`, because they let a Service intercept traffic to those addresses. Existing
 * external IPs may remain.
 */
export const denyServiceExternalIPs: AdmissionPlugin = {
  name: 'DenyServiceExternalIPs',
  validate(attributes) {
    const { subresource, object, old } = attributes;
    if (!isCore(attributes, 'services') || subresource !== '' || object === undefined) return;
    const before = (old as Service | undefined)?.spec.externalIPs ?? [];
    if (((object as Service).spec.externalIPs ?? []).some((address) => !before.includes(address)))
      throw refused(attributes, 'Use of external IPs is denied by admission control.');
  },
};
