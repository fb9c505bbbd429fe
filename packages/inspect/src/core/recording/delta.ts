/**
 * The difference between two JSON values. A recording stores each version of an object as its difference from
 * the one before.
 */
export type Delta =
  /** The new value. */
  | readonly [value: unknown]
  /** The value is removed. */
  | readonly []
  /** The changes to an object's fields, or to the elements of a list whose length is unchanged. */
  | { readonly [key: string]: Delta };

export type Fields = Readonly<Record<string, unknown>>;

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * Returns the own property `key` of `value`. Inherited properties are ignored, because users can choose keys
 * such as `constructor` and `__proto__`.
 */
export function fieldOf(value: unknown, key: string): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, key)
    ? (value as Fields)[key]
    : undefined;
}

/** Returns the union of both values' keys, or undefined if the values cannot be compared key by key. */
export function keysOfBoth(a: unknown, b: unknown): string[] | undefined {
  if (isFields(a) && isFields(b)) return [...new Set([...Object.keys(a), ...Object.keys(b)])];
  return Array.isArray(a) && Array.isArray(b) && a.length === b.length ? Object.keys(a) : undefined;
}

/** Returns the difference between two values, or undefined if they are equal. */
export function deltaOf(before: unknown, after: unknown): Delta | undefined {
  if (before === after) return undefined;
  const keys = keysOfBoth(before, after);
  if (keys === undefined) return after === undefined ? [] : [after];
  const changed = keys.flatMap((key) => {
    const delta = deltaOf(fieldOf(before, key), fieldOf(after, key));
    return delta === undefined ? [] : [[key, delta] as const];
  });
  return changed.length === 0 ? undefined : Object.fromEntries(changed);
}

/**
 * Applies a delta to `before`. The result shares its unchanged parts with `before`, so that many versions of
 * an object use little memory.
 */
export function withDelta(before: unknown, delta: Delta | undefined): unknown {
  if (delta === undefined) return before;
  if (Array.isArray(delta)) return delta[0];
  const changed = (key: string) => withDelta(fieldOf(before, key), fieldOf(delta, key) as Delta | undefined);
  if (Array.isArray(before)) return Object.keys(before).map(changed);
  const entries = (keysOfBoth(before, delta) ?? []).map((key) => [key, changed(key)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
