import { isObject } from '../schema/index.ts';

export type Fields = Record<string, unknown>;

export const PATCH_DIRECTIVE = '$patch';
export const RETAIN_KEYS = '$retainKeys';
/** A directive prefix, which is followed by a field name. */
export const DELETE_FROM = '$deleteFromPrimitiveList/';
/** A directive prefix, which is followed by a field name. */
export const SET_ORDER = '$setElementOrder/';

/**
 * Removes nulls and directives from a value that is new in the object; returns undefined if the value itself
 * is a directive.
 */
export function withoutDirectives(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDirectives).filter((item) => item !== undefined);
  if (!isObject(value)) return value;
  if (Object.hasOwn(value, PATCH_DIRECTIVE)) return undefined;
  const entries = Object.entries(value).filter(([key, item]) => item !== null && !isDirective(key));
  return Object.fromEntries(
    entries.map(([key, item]) => [key, withoutDirectives(item)]).filter(([, item]) => item !== undefined),
  );
}

function isDirective(key: string): boolean {
  return key === RETAIN_KEYS || key.startsWith(DELETE_FROM) || key.startsWith(SET_ORDER);
}
