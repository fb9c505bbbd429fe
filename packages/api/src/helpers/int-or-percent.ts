/** Handles values such as `maxSurge: 25%`. */

/**
 * Resolves an int-or-percent value against `total`, rounding up or down as requested. Returns undefined for a
 * string that is not a percentage.
 */
export function scaledValue(
  value: number | string,
  total: number,
  rounding: 'up' | 'down',
): number | undefined {
  if (typeof value === 'number') return value;
  const percent = percentOf(value);
  if (percent === undefined) return undefined;
  const exact = (percent * total) / 100;
  return rounding === 'up' ? Math.ceil(exact) : Math.floor(exact);
}

/** Converts `25%` to 25; undefined for anything else. */
export function percentOf(value: number | string): number | undefined {
  if (typeof value === 'number') return undefined;
  const match = /^(\d+)%$/.exec(value);
  return match === null ? undefined : Number(match[1]);
}
