/** Tables for devices (`resource.k8s.io`). */
import type {
  DeviceTaintRule,
  ResourceClaim,
  ResourcePoolStatusRequest,
  ResourceSlice,
} from '../generated/types.ts';
import { ageOf } from '../kinds/shared/age.ts';
import { columns, NONE, type TablePrinter } from '../kinds/shared/table.ts';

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

export const resourceSlicePrinter: TablePrinter<ResourceSlice> = {
  columns: columns('Name', 'Node', 'Driver', 'Pool', 'Age'),
  cells: ({ metadata, spec }, nowMs) => [
    metadata.name,
    spec.nodeName ?? '',
    spec.driver,
    spec.pool.name,
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const deviceTaintRulePrinter: TablePrinter<DeviceTaintRule> = {
  columns: columns('Name', 'Key', 'Value', 'Effect', 'TimeAdded', 'Age'),
  cells: ({ metadata, spec: { taint } }, nowMs) => [
    metadata.name,
    taint.key,
    taint.value ?? '',
    taint.effect,
    taint.timeAdded === undefined ? '' : ageOf(taint.timeAdded, nowMs),
    ageOf(metadata.creationTimestamp, nowMs),
  ],
};

export const poolStatusRequestPrinter: TablePrinter<ResourcePoolStatusRequest> = {
  columns: columns(
    ...['Name', 'Driver', 'Total', 'Available', 'Allocated', 'Unavailable', 'Errors'],
    ...['Pools:integer', 'Status', 'Completed'],
  ),
  cells: ({ metadata, spec, status }, nowMs) => {
    const isTrue = (type: string) =>
      status?.conditions?.find((condition) => condition.type === type && condition.status === 'True');
    const complete = isTrue('Complete');
    const isFailed = complete === undefined && isTrue('Failed') !== undefined;
    const pools = status?.pools ?? [];
    const poolCount = status?.poolCount ?? 0;
    const sum = (count: (pool: (typeof pools)[number]) => number | undefined) =>
      status === undefined || isFailed
        ? '-'
        : String(pools.reduce((all, pool) => all + (count(pool) ?? 0), 0));
    const completeText =
      poolCount > pools.length ? `Complete (${pools.length}/${poolCount} pools)` : 'Complete';
    return [
      metadata.name,
      spec.driver,
      sum((pool) => pool.totalDevices),
      sum((pool) => pool.availableDevices),
      sum((pool) => pool.allocatedDevices),
      sum((pool) => pool.unavailableDevices),
      sum((pool) => (pool.validationError === undefined ? 0 : 1)),
      poolCount,
      complete === undefined ? (isFailed ? 'Failed' : 'Pending') : completeText,
      complete === undefined ? NONE : ageOf(complete.lastTransitionTime, nowMs),
    ];
  },
};
