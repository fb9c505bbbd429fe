/**
 * Whether an object already has the wanted values. Fields that `wanted` omits, such as defaults and
 * transition times, are ignored.
 */
export function isSame(found: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted))
    return (
      Array.isArray(found) &&
      wanted.length === found.length &&
      wanted.every((each, i) => isSame(found[i], each))
    );
  if (typeof wanted !== 'object' || wanted === null) return wanted === found;
  if (typeof found !== 'object' || found === null) return false;
  return Object.entries(wanted).every(([key, value]) =>
    isSame((found as Record<string, unknown>)[key], value),
  );
}
