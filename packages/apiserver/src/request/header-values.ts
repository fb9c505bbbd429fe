import type { ApiRequest } from './messages.ts';

/**
 * Returns all values of a header that may be repeated. A value may itself contain commas, as LDAP group names
 * do.
 */
export function headerValues(
  { headers, valuesOf }: Pick<ApiRequest, 'headers' | 'valuesOf'>,
  name: string,
): readonly string[] {
  const single = headers[name];
  if (single === undefined) return [];
  return (valuesOf?.(name) ?? [single]).filter((value) => value !== '');
}

/** Finds a header's values in Node's `rawHeaders`, a flat list of names and values. */
export function valuesIn(rawHeaders: readonly string[], name: string): string[] {
  return rawHeaders.filter((_, index) => index % 2 === 1 && rawHeaders[index - 1]?.toLowerCase() === name);
}
