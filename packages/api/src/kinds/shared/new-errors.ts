import { fieldErrorMessage } from '../../field-errors.ts';
import type { Errors } from './checks.ts';

/**
 * Runs `check`, and leaves out the errors that the stored value has too. An object that was stored under less strict rules can then still
 * be updated, and its finalizers can be removed. The stored value is only checked if the new one has errors.
 */
export function newErrors<T>(value: T, old: T | undefined, check: (value: T) => Errors): Errors {
  const found = [...check(value)];
  if (found.length === 0 || old === undefined) return found;
  const known = new Set([...check(old)].map(fieldErrorMessage));
  return found.filter((error) => !known.has(fieldErrorMessage(error)));
}
