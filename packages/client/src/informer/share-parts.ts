/**
 * Lets cached objects share their identical parts. The pods of a Deployment differ in little more than their names, and two versions of one
 * object differ even less, so this saves most of a large cache's memory. It is safe because cached objects are read-only.
 */

/** Deeper parts are not compared, because a custom resource may be nested more deeply than the stack allows. */
const DEPTH_MAX = 16;

type Parts = Record<string | number, unknown>;

/** Replaces each part of `object` with the corresponding part of `like` if their JSON is the same. `like` is not changed. */
export function shareParts(object: object, like: object | undefined): void {
  if (like !== undefined && !Object.isFrozen(object)) shareFields(object as Parts, like as Parts, 0);
}

/**
 * Makes `parts[key]` reuse the parts of `like[key]` that are equal to its own. Returns true if the two values are completely equal, as
 * `shareItems` and `shareFields` do.
 */
function share(parts: Parts, like: Parts, key: string | number, depth: number): boolean {
  const own = parts[key];
  const other = like[key];
  if (own !== other) {
    if (!isComposite(own) || !isComposite(other) || depth === DEPTH_MAX) return false;
    if (Array.isArray(own) !== Array.isArray(other)) return false;
    if (!(Array.isArray(own) ? shareItems : shareFields)(own, other, depth + 1)) return false;
  }
  // Even equal strings are separate copies in memory, so share them too.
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
