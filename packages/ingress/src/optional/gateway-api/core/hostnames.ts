/** Host names of listeners and routes are exact, a wildcard (`*.example.org` matches any number of labels), or '' for all hosts. */

export function hostMatches(pattern: string, host: string): boolean {
  if (pattern === '' || pattern === host) return true;
  return pattern.startsWith('*.') && host.length >= pattern.length && host.endsWith(pattern.slice(1));
}

/** Returns a pattern for the host names that match both patterns, or undefined if there are none. */
export function intersect(a: string, b: string): string | undefined {
  if (a === b || b === '') return a;
  if (a === '') return b;
  if (a.startsWith('*.') && b.startsWith('*.')) {
    if (b.endsWith(a.slice(1))) return b;
    return a.endsWith(b.slice(1)) ? a : undefined;
  }
  if (hostMatches(a, b)) return b;
  return hostMatches(b, a) ? a : undefined;
}

/** Sorts more specific names first: exact before wildcard, longer before shorter, and '' last. */
export function compareHosts(a: string, b: string): number {
  const rank = (host: string) => (host === '' ? 0 : host.startsWith('*.') ? 1 : 2);
  return rank(b) - rank(a) || b.length - a.length || a.localeCompare(b);
}

/** Yields the patterns that match a host: `a.b.org` → `a.b.org`, `*.b.org`, `*.org`, ''. */
export function* patternsFor(host: string): Generator<string> {
  yield host;
  for (let dot = host.indexOf('.'); dot >= 0; dot = host.indexOf('.', dot + 1)) yield `*${host.slice(dot)}`;
  yield '';
}
