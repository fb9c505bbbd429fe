import type { ResourceClaim } from '../../../generated/types.ts';
import type { ValidationOptions } from '../../../kind-rules.ts';
import { ageOf } from '../../shared/age.ts';
import { type Errors, immutable } from '../../shared/checks.ts';
import { columns, type TablePrinter } from '../../shared/table.ts';
import { defaultDeviceClaim, requestNamesOf, validateDeviceClaim } from '../requests.ts';
import { validateClaimStatus } from './status.ts';

export function defaultResourceClaim({ spec }: ResourceClaim): void {
  defaultDeviceClaim(spec?.devices);
}

export function* validateResourceClaim(
  claim: ResourceClaim,
  old: ResourceClaim | undefined,
  subresource?: string,
  options: ValidationOptions = {},
): Errors {
  if (subresource === 'status' && old !== undefined)
    yield* validateClaimStatus(claim, old, requestNamesOf(claim.spec?.devices));
  else if (old === undefined) yield* validateDeviceClaim(claim.spec?.devices, 'spec.devices', options);
  else yield* immutable('spec', claim.spec, old.spec);
}

export const resourceClaimPrinter: TablePrinter<ResourceClaim> = {
  columns: columns('Name', 'State', 'Age'),
  cells: (claim, nowMs) => [
    claim.metadata.name,
    stateOf(claim),
    ageOf(claim.metadata.creationTimestamp, nowMs),
  ],
};

function stateOf({ metadata, status }: ResourceClaim): string {
  const isDeleted = metadata.deletionTimestamp !== undefined;
  if (status?.allocation === undefined) return isDeleted ? 'deleted' : 'pending';
  const states = isDeleted ? ['deleted', 'allocated'] : ['allocated'];
  if ((status.reservedFor ?? []).length > 0) states.push('reserved');
  return states.join(',');
}
