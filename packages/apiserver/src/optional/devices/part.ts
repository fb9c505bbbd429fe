/**
 * Devices (dynamic resource allocation). `access-guard.ts` decides who may write which ResourceClaim fields. The rest of this feature is in
 * `optional/devices/` of `scheduler`, `controller-manager` and `kubelet`. The kinds are in `api/src/kinds/resource/`.
 */
import type { OptionalPart } from '../part.ts';

const GROUP = 'resource.k8s.io';

export const devices: OptionalPart = {
  guardedGroup: GROUP,
  guard: ({ lookup, authorizer, features }) => ({
    name: 'DeviceAccess',
    async validate(attributes) {
      if (attributes.resource.group !== GROUP) return;
      const { checkDeviceAccess } = await import('./access-guard.ts');
      const isGranular = features.enabled('DRAResourceClaimGranularStatusAuthorization');
      await checkDeviceAccess(attributes, { lookup, authorizer, isGranular });
    },
  }),
};
