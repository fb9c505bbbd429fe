/**
 * Assigns each definition a short name, such as `Pod` for `io.k8s.api.core.v1.Pod`. If several definitions
 * would get the same short name, only one keeps it. Stable kinds take priority, followed by the groups core,
 * meta and rbac. The other definitions are prefixed with their group and version (`DiscoveryV1EndpointPort`).
 */
export function shortNames(definitions: readonly string[], kinds: ReadonlySet<string>): Map<string, string> {
  const names = new Map<string, string>();
  for (const [name, ids] of Map.groupBy(definitions, lastSegment)) {
    const [winner, ...others] = ids.sort((a, b) => rank(a, kinds) - rank(b, kinds));
    if (winner !== undefined) names.set(winner, name);
    for (const id of others) names.set(id, prefixed(id));
  }
  return names;
}

/**
 * Returns a definition's priority for a short name; lower wins. Stable versions rank before alpha and beta
 * versions, and higher stable versions before lower ones.
 */
function rank(id: string, kinds: ReadonlySet<string>): number {
  const [, major = '0', stage] = /\.v(\d+)(alpha|beta)?\d*\./.exec(id) ?? [];
  if (stage !== undefined) return stage === 'beta' ? 10 : 11;
  if (kinds.has(id)) return id.startsWith('io.k8s.api.core.') ? -1 : 0 - Number(major) / 100;
  if (id.startsWith('io.k8s.api.core.')) return 1;
  if (id.startsWith('io.k8s.apimachinery.')) return 2;
  return (id.startsWith('io.k8s.api.rbac.') ? 3 : 4) - Number(major) / 100;
}

function lastSegment(id: string): string {
  return id.slice(id.lastIndexOf('.') + 1);
}

function prefixed(id: string): string {
  return id.split('.').slice(-3).map(capitalized).join('');
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
