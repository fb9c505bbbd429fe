/**
 * The API server's part of dynamic resource allocation (DRA). `access-guard.ts` decides who may write which
 * ResourceClaim fields. The packages `scheduler`, `controller-manager` and `kubelet` implement the rest of
 * DRA, each in its `optional/devices/` folder. The kinds are defined in `api/src/kinds/resource/`.
 */
import type { OptionalPart } from '../part.ts';

const GROUP = 'resource.k8s.io';

export const devices: OptionalPart = {
  guardedGroup: GROUP,
  guard({ lookup, authorizer, features }) {
    const isGranular = features.enabled('DRAResourceClaimGranularStatusAuthorization');
    const deps = { lookup, authorizer, isGranular };
    return {
      name: 'DeviceAccess',
      async validate(attributes) {
        if (attributes.resource.group !== GROUP || attributes.operation !== 'CREATE') return;
        const { checkAdminRequest } = await import('./access-guard.ts');
        await checkAdminRequest(attributes, deps);
      },
      async forbiddenFields(attributes) {
        const { resource, subresource } = attributes;
        if (resource.group !== GROUP || resource.resource !== 'resourceclaims' || subresource !== 'status')
          return [];
        const { forbiddenStatus } = await import('./access-guard.ts');
        return forbiddenStatus(attributes, deps);
      },
    };
  },
};
