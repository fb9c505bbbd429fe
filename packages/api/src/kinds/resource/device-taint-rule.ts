import { forbidden, invalid } from '../../field-errors.ts';
import type { DeviceTaintRule } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { ageOf } from '../shared/age.ts';
import { atMostItems, dnsLabel, type Errors } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { withNameAndAge } from '../shared/table.ts';
import * as check from './checks.ts';

const CONDITIONS_MAX = 8;

export const deviceTaintRuleRules: KindRules<DeviceTaintRule> = {
  desiredState: ({ spec }) => spec,
  stampTimes: stampTaint,
  timesAreDefaults: true,
  allowsUnconditionalUpdate: false,
  statusIgnores: CLIENT_METADATA,
  validate: validateDeviceTaintRule,
  validateStatus: validateTaintRuleStatus,
  warnings: selectorWarnings,
  printer: withNameAndAge(
    ['Name', 'Key', 'Value', 'Effect', 'TimeAdded', 'Age'],
    ({ spec: { taint } }, nowMs) => [
      taint.key,
      taint.value ?? '',
      taint.effect,
      taint.timeAdded === undefined ? '' : ageOf(taint.timeAdded, nowMs),
    ],
  ),
};

/**
 * Sets the taint's `timeAdded`. A claim's toleration period counts from the time at which the effect begins.
 * An update that changes the effect therefore resets `timeAdded`, unless the client changed that field too.
 */
function stampTaint({ spec }: DeviceTaintRule, now: string, old: DeviceTaintRule | undefined): void {
  const [taint, before] = [spec?.taint, old?.spec?.taint];
  if (taint === undefined) return;
  taint.timeAdded ??= now;
  const isNewEffect = before !== undefined && before.effect !== taint.effect;
  if (isNewEffect && before.timeAdded === taint.timeAdded) taint.timeAdded = now;
}

function* validateTaintRuleStatus({ status }: DeviceTaintRule): Errors {
  const conditions = status?.conditions ?? [];
  yield* validateConditions(conditions, 'status.conditions');
  yield* atMostItems('status.conditions', conditions, CONDITIONS_MAX);
}

function* validateDeviceTaintRule({ spec }: DeviceTaintRule): Errors {
  const { driver, pool, device, all } = spec?.deviceSelector ?? {};
  if (driver !== undefined) yield* check.driverName(driver, 'spec.deviceSelector.driver');
  if (pool !== undefined) yield* check.poolName(pool, 'spec.deviceSelector.pool');
  if (device !== undefined) yield* dnsLabel('spec.deviceSelector.device', device);
  yield* check.validateDeviceTaint(spec?.taint ?? {}, 'spec.taint');

  if (all === undefined) return;
  for (const [name, value] of Object.entries({ driver, pool, device }))
    if (value !== undefined) yield forbidden(`spec.deviceSelector.${name}`, 'may not be set when all is set');
  if (!all) yield invalid('spec.deviceSelector.all', all, 'must not be equal to false');
}

function* selectorWarnings({ spec: { deviceSelector } }: DeviceTaintRule): Iterable<string> {
  if (deviceSelector !== undefined && Object.keys(deviceSelector).length === 0)
    yield 'spec.deviceSelector: an empty selector matches every device from every driver in the cluster; ' +
      'set `all: true` to make this explicit and silence this warning';
}
