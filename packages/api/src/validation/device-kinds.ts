/** Validates the smaller kinds of `resource.k8s.io`: taints for devices, and requests for the state of a pool. */
import { invalid, tooMany } from '../field-errors.ts';
import type { DeviceTaintRule, ResourcePoolStatusRequest } from '../generated/types.ts';
import { dnsLabel, type Errors, immutable } from '../kinds/shared/checks.ts';
import { validateConditions } from '../kinds/shared/conditions.ts';
import * as check from './device-checks.ts';

const CONDITIONS_MAX = 8;
const POOLS_MAX = 1000;

/** A rule taints the devices that its selector names; without one, none. */
export function* validateDeviceTaintRule(
  { spec, status }: DeviceTaintRule,
  old: DeviceTaintRule | undefined,
  subresource?: string,
): Errors {
  if (subresource === 'status') {
    const conditions = status?.conditions ?? [];
    yield* validateConditions(conditions, 'status.conditions');
    if (conditions.length > CONDITIONS_MAX)
      yield tooMany('status.conditions', conditions.length, CONDITIONS_MAX);
    return;
  }
  const { driver, pool, device } = spec?.deviceSelector ?? {};
  if (driver !== undefined) yield* check.driverName(driver, 'spec.deviceSelector.driver');
  if (pool !== undefined) yield* check.poolName(pool, 'spec.deviceSelector.pool');
  if (device !== undefined) yield* dnsLabel('spec.deviceSelector.device', device);
  yield* check.validateDeviceTaint(spec?.taint ?? {}, 'spec.taint', old?.spec?.taint);
}

export function* validatePoolStatusRequest(
  { spec, status }: ResourcePoolStatusRequest,
  old: ResourcePoolStatusRequest | undefined,
  subresource?: string,
): Errors {
  if (subresource === 'status') {
    // A request is answered once.
    if (old?.status !== undefined && Object.keys(old.status).length > 0)
      yield* immutable('status', status, old.status);
    else yield* validateConditions(status?.conditions, 'status.conditions');
    return;
  }
  if (old !== undefined) {
    yield* immutable('spec', spec, old.spec);
    return;
  }
  yield* check.driverName(spec?.driver, 'spec.driver');
  if (spec?.poolName) yield* check.poolName(spec.poolName, 'spec.poolName');
  const { limit } = spec ?? {};
  if (limit !== undefined && limit < 1) yield invalid('spec.limit', limit, 'must be at least 1');
  if (limit !== undefined && limit > POOLS_MAX)
    yield invalid('spec.limit', limit, `must not exceed ${POOLS_MAX}`);
}
