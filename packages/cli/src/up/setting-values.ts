/** Reads and checks the values of settings, following their declarations in `SETTINGS`. Pure. */
import { quantityValue } from '@kubelab/api/quantity';
import { UsageError } from '@kubelab/component-base';
import { type Setting, SETTING_LIST, SETTINGS, type SettingValues } from '@kubelab/lab/plan';
import { invalidValue, oneOf } from '../core/flag-values.ts';
import { unchangeable } from '../core/up-errors.ts';
import { isSameValue } from './core/same-value.ts';
import type { UpFlags } from './flags.ts';

/** Returns the settings with a single value that the flags give, without checking them. */
export function settingsOfFlags(flags: UpFlags): SettingValues {
  const given = SETTING_LIST.filter(({ isCompound }) => !isCompound).map(({ name, flag }) => [
    name,
    flags[flag as keyof UpFlags],
  ]);
  return Object.fromEntries(given.filter(([, value]) => value !== undefined)) as SettingValues;
}

export function requireValid(name: keyof SettingValues, { [name]: value }: SettingValues): void {
  const { flag = name, type, values, range, minimum, hint }: Setting = SETTINGS[name];
  if (typeof value === 'string') {
    if (values !== undefined) oneOf(flag, value, values, hint);
    if (minimum !== undefined && (quantityValue(value) ?? -1) < (quantityValue(minimum) ?? 0))
      throw invalidValue(
        flag,
        value,
        hint ?? `use a quantity such as 2, 500m or 4Gi; the minimum is ${minimum}`,
      );
  }
  if (typeof value !== 'number' || range === undefined) return;
  const isInRange = value >= range[0] && value <= range[1];
  if (type === 'duration' && !isInRange) throw new UsageError(`invalid argument for "--${flag}" flag`, hint);
  if (type === 'number' && !(isInRange && Number.isInteger(value)))
    throw invalidValue(flag, value, hint ?? `use an integer from ${range[0]} to ${range[1]}`);
}

/**
 * Throws a usage error if the setting cannot change, and its given value differs from that of the existing
 * lab.
 */
export function requireUnchanged(
  name: keyof SettingValues,
  lab: string,
  given: SettingValues,
  existing: SettingValues,
): void {
  const { flag, key, onChange, rejection, default: usual }: Setting = SETTINGS[name];
  const value = existing[name] ?? usual;
  if (onChange !== 'rejected' || given[name] === undefined || isSameValue(given[name], value)) return;

  const [bare, withValue] =
    flag === undefined ? [key, `${key}: ${value}`] : [`--${flag}`, `--${flag} ${value}`];
  const standard = `lab "${lab}" was created ${value === undefined ? `without "${bare}"` : `with "${withValue}"`}`;
  const [message, hint] = rejection?.(lab, String(value)) ?? [standard];
  throw hint === undefined ? unchangeable(message) : new UsageError(message, hint);
}
