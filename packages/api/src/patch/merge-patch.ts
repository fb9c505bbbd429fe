import { copyJson, isObject } from '../schema/values.ts';

/**
 * Applies an RFC 7386 patch to a copy of the object: objects are merged, null removes a field, everything
 * else replaces the value.
 */
export function mergePatch<T>(object: T, patch: unknown): T {
  return merge(object, patch) as T;
}

function merge(target: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return copyJson(patch);
  const result = new Map(isObject(target) ? Object.entries(target) : []);
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) result.delete(key);
    else result.set(key, merge(result.get(key), value));
  }
  return Object.fromEntries(result);
}
