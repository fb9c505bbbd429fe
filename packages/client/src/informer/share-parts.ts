/**
 * Lets cached objects share their identical parts. The pods of a Deployment differ in little more than their
 * names, and two versions of one object differ even less, so this saves most of a large cache's memory. It is
 * safe because cached objects are read-only.
 */

/**
 * The maximum depth to which objects are compared. Without a limit, a deeply nested custom resource could
 * overflow the stack.
 */
const DEPTH_MAX = 16;

type Parts = Record<string | number, unknown>;

/**
 * Makes `object` reuse the nested values of `like` wherever the two have the same JSON at the same path.
 * `like` is not changed.
 */
export function shareParts(object: object, like: object | undefined): void {
  if (like !== undefined && !Object.isFrozen(object)) shareFields(object as Parts, like as Parts, 0);
}

/**
 * Compares `parts[key]` with `like[key]`, and replaces each equal part of the former with a reference to the
 * part in the latter. Returns true if the two values are completely equal.
 */
function share(parts: Parts, like: Parts, key: string | number, depth: number): boolean {
  const own = parts[key];
  const other = like[key];
  if (own !== other) {
    if (!isComposite(own) || !isComposite(other) || depth === DEPTH_MAX) return false;
    if (Array.isArray(own) !== Array.isArray(other)) return false;
    if (!(Array.isArray(own) ? shareItems : shareFields)(own, other, depth + 1)) return false;
  }
  // Share strings too, because two equal strings can still be separate copies in memory.
  parts[key] = other;
  return true;
}

function shareItems(items: Parts, like: Parts, depth: number): boolean {
  const count = Math.min(items['length'] as number, like['length'] as number);
  let isEqual = items['length'] === like['length'];
  for (let index = 0; index < count; index++) isEqual = share(items, like, index, depth) && isEqual;
  return isEqual;
}

function shareFields(fields: Parts, like: Parts, depth: number): boolean {
  const [keys, otherKeys] = [Object.keys(fields), Object.keys(like)];
  let isEqual = keys.length === otherKeys.length;
  for (let index = 0; index < keys.length; index++) {
    const key = keys[index] as string;
    const isInPlace = key === otherKeys[index];
    const isShared = (isInPlace || Object.hasOwn(like, key)) && share(fields, like, key, depth);
    isEqual &&= isInPlace && isShared;
  }
  return isEqual;
}

function isComposite(value: unknown): value is Parts {
  return typeof value === 'object' && value !== null;
}
