/** Validates flag values, with consistent error messages for all flags. Pure. */
import { UsageError } from '@kubelab/component-base';

export function invalidValue(flag: string, value: string | number, hint: string): UsageError {
  return new UsageError(`invalid argument "${value}" for "--${flag}" flag`, hint);
}

/**
 * Returns the flag's value, or undefined if the flag was not given. Throws if the value is not one of
 * `names`.
 */
export function oneOf<const T extends string>(
  flag: string,
  text: string,
  names: readonly T[],
  hint?: string,
): T;
export function oneOf<const T extends string>(
  flag: string,
  text: string | undefined,
  names: readonly T[],
  hint?: string,
): T | undefined;
export function oneOf<const T extends string>(
  flag: string,
  text: string | undefined,
  names: readonly T[],
  hint = `use one of ${names.join(', ')}`,
): T | undefined {
  const known = names.find((name) => name === text);
  if (text === undefined || known !== undefined) return known;
  throw invalidValue(flag, text, hint);
}
