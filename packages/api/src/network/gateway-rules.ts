/** The rules of the Gateway API that both the built-in controller and `why` apply. */
import type { DeepReadonly } from '../helpers/deep-readonly.ts';

/** The `spec.controllerName` value of the GatewayClasses that the built-in controller serves. */
export const GATEWAY_CONTROLLER = 'kubelab.io/gateway';

/**
 * A pattern is an exact name, a wildcard (`*.example.org` matches any number of labels), or '' for all hosts.
 */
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

/** Whether a route's `parentRef` selects this listener of its parent. */
export function selectsListener(
  { sectionName, port }: { readonly sectionName?: string; readonly port?: number },
  listener: { readonly name: string; readonly port: number },
): boolean {
  return (sectionName ?? listener.name) === listener.name && (port ?? listener.port) === listener.port;
}

export type Grant = DeepReadonly<{
  metadata: { namespace?: string | undefined };
  spec: {
    from: { group: string; kind: string; namespace: string }[];
    to: { group: string; kind: string; name?: string }[];
  };
}>;

/**
 * Reports whether an object may reference another object. References within a namespace are always allowed,
 * and cross-namespace references require a ReferenceGrant.
 */
export function isGranted(
  grants: readonly Grant[],
  from: { readonly kind: string; readonly namespace: string },
  to: Readonly<Record<'group' | 'kind' | 'namespace' | 'name', string>>,
): boolean {
  if (from.namespace === to.namespace) return true;
  return grants.some(
    ({ metadata, spec }) =>
      metadata.namespace === to.namespace &&
      spec.from.some(
        ({ group, kind, namespace }) =>
          group === 'gateway.networking.k8s.io' && kind === from.kind && namespace === from.namespace,
      ) &&
      spec.to.some(
        ({ group, kind, name }) =>
          group === to.group && kind === to.kind && (name === undefined || name === '' || name === to.name),
      ),
  );
}
