import type { QuotaRules } from '../../kind-rules.ts';

/** For kinds that a quota can also count by their plain resource name, such as `services`. */
export const byPlainName: QuotaRules = { hasPlainName: true };

/** Exempts a kind from quota. Used for Events, which must still be created when a quota is exhausted. */
export const neverCounted: QuotaRules = { isCounted: false };

/** Evaluates `In`, `NotIn`, `Exists` or `DoesNotExist` for one name, which may be missing. */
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
