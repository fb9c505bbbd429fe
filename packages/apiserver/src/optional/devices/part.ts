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
