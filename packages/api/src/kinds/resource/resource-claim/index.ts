import type { ResourceClaim } from '../../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../../kind-rules.ts';
import { withNameAndAge } from '../../shared/table.ts';
import { unchanged } from '../checks.ts';
import { defaultDeviceClaim, requestNamesOf, validateDeviceClaim } from '../requests.ts';
import { resourceClaimQuota } from './quota.ts';
import { dropReleasedDevices, validateClaimStatus } from './status.ts';

export const resourceClaimRules: KindRules<ResourceClaim> = {
  applyDefaults: ({ spec }) => defaultDeviceClaim(spec?.devices),
  statusIgnores: CLIENT_METADATA,
  subresources: { status: dropReleasedDevices },
  validate: (claim, old, _subresource, options) =>
    old === undefined
      ? validateDeviceClaim(claim.spec?.devices, 'spec.devices', options)
      : unchanged('', claim, old, ['spec']),
  validateStatus: (claim, old) => validateClaimStatus(claim, old, requestNamesOf(claim.spec?.devices)),
  deletion: { answersWithObject: true },
  quota: resourceClaimQuota,
  printer: withNameAndAge(['Name', 'State', 'Age'], (claim) => [stateOf(claim)]),
};

function stateOf({ metadata, status }: ResourceClaim): string {
  const isDeleted = metadata.deletionTimestamp !== undefined;
  if (status?.allocation === undefined) return isDeleted ? 'deleted' : 'pending';
  const states = isDeleted ? ['deleted', 'allocated'] : ['allocated'];
  if ((status.reservedFor ?? []).length > 0) states.push('reserved');
  return states.join(',');
}
