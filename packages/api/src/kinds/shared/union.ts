/** Validates unions, which are objects in which exactly one of several fields must be set. */
import { invalid } from '../../field-errors.ts';
import type { Errors } from './checks.ts';

/** Requires exactly one of the `members`. An empty list counts as not set. */
export function* exactlyOne<T>(path: string, union: T, members: readonly (keyof T & string)[]): Errors {
  const isSet = (value: unknown) =>
    Array.isArray(value) ? value.length > 0 : value !== undefined && value !== null;
  const found = members.filter((name) => isSet(union[name]));
  const names = members.map((name) => `\`${name}\``).join(', ');
  if (found.length === 0) yield invalid(path, '', `must specify one of: ${names}`);
  if (found.length > 1) yield invalid(path, `{${found.join(', ')}}`, `must specify exactly one of: ${names}`);
}
