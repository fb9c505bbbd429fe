/**
 * Devices (dynamic resource allocation). `access-guard.ts` decides who may write which fields of ResourceClaims.
 * Its other parts are `optional/devices/` in `scheduler`, `controller-manager` and `kubelet`; its kinds are in `api/src/kinds/resource/`.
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
