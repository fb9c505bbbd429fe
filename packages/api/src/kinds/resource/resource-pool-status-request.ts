import { invalid } from '../../field-errors.ts';
import type { ResourcePoolStatusRequest } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { ageOf } from '../shared/age.ts';
import { type Errors, immutable } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { columns, NONE } from '../shared/table.ts';
import * as check from './checks.ts';

const POOLS_MAX = 1000;

export const resourcePoolStatusRequestRules: KindRules<ResourcePoolStatusRequest> = {
  allowsUnconditionalUpdate: false,
  applyDefaults: ({ spec }) => {
    spec.limit ??= 100;
  },
  deletion: { answersWithObject: true },
  statusIgnores: CLIENT_METADATA,
  validate: validatePoolStatusRequest,
  // The status can only be set once.
  validateStatus: ({ status }, old) =>
    Object.keys(old.status ?? {}).length > 0
      ? immutable('status', status, old.status)
      : validateConditions(status?.conditions, 'status.conditions'),
  printer: {
    columns: columns(
      'Name',
      'Driver',
      'Total',
      'Available',
      'Allocated',
      'Unavailable',
      'Errors',
      'Pools:integer',
      'Status',
      'Completed',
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
  },
};

function* validatePoolStatusRequest(
  { spec }: ResourcePoolStatusRequest,
  old: ResourcePoolStatusRequest | undefined,
): Errors {
  if (old !== undefined) {
    yield* immutable('spec', spec, old.spec);
    return;
  }
  yield* check.driverName(spec?.driver, 'spec.driver');
  if (spec?.poolName !== undefined) yield* check.poolName(spec.poolName, 'spec.poolName');
  const { limit } = spec ?? {};
  if (limit !== undefined && limit < 1) yield invalid('spec.limit', limit, 'must be at least 1');
  if (limit !== undefined && limit > POOLS_MAX)
    yield invalid('spec.limit', limit, `must not exceed ${POOLS_MAX}`);
}
