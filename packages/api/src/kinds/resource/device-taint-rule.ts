import { tooMany } from '../../field-errors.ts';
import type { DeviceTaintRule } from '../../generated/types.ts';
import { ageOf } from '../shared/age.ts';
import { dnsLabel, type Errors } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { columns, type TablePrinter } from '../shared/table.ts';
import * as check from './checks.ts';

const CONDITIONS_MAX = 8;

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
