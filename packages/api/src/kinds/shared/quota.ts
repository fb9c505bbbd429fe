import type { QuotaRules } from '../../kind-rules.ts';

/**
 * The quota rules for kinds that a ResourceQuota can also count by their plain name, such as `services` in
 * addition to `count/services`.
 */
export const byPlainName: QuotaRules = { hasPlainName: true };

/** Exempts a kind from quota. Used for Events, which must still be created when a quota is exhausted. */
export const neverCounted: QuotaRules = { isCounted: false };

/**
 * Evaluates the operator `In`, `NotIn`, `Exists` or `DoesNotExist` against `name`. An undefined or empty name
 * counts as not existing.
 */
export function matchesName(
  name: string | undefined,
  operator: string,
  values: readonly string[] | undefined,
): boolean {
  const given = name === undefined || name === '' ? undefined : name;
  switch (operator) {
    case 'In':
      return given !== undefined && (values ?? []).includes(given);
    case 'NotIn':
      return given === undefined || !(values ?? []).includes(given);
    case 'DoesNotExist':
      return given === undefined;
    default:
      return given !== undefined;
  }
}
