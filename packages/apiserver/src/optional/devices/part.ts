/**
 * The API server's part of dynamic resource allocation (DRA). `access-guard.ts` decides who may write which ResourceClaim fields. The
 * packages `scheduler`, `controller-manager` and `kubelet` implement the rest of DRA, each in its `optional/devices/` folder. The kinds are
 * defined in `api/src/kinds/resource/`.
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
