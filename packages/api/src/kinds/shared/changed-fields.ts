/** Finds the fields that differ between two values, for the error message of a rejected change. */
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import { isObject } from '../../schema/values.ts';

const SHOWN_MAX = 10;

/** Paths of the innermost differences, at most ten. */
export function changedFields(value: unknown, old: unknown, path: string): string[] {
  return [...differences(value, old, path)].slice(0, SHOWN_MAX);
}

function* differences(value: unknown, old: unknown, path: string): Iterable<string> {
  if (semanticEqual(value, old)) return;
  if (Array.isArray(value) && Array.isArray(old) && value.length === old.length) {
    for (const [index, item] of value.entries()) yield* differences(item, old[index], `${path}[${index}]`);
  } else if (isObject(value) && isObject(old)) {
    const keys = new Set([...Object.keys(old), ...Object.keys(value)]);
    for (const key of keys) yield* differences(value[key], old[key], `${path}.${key}`);
  } else yield path;
}
