/** Finds the rules that get no traffic, because an older Ingress has the same rule. Pure. */
import type { KubeObject } from '../../meta.ts';
import type { DeepReadonly } from '../../helpers/deep-readonly.ts';
import { objectKey } from '../../helpers/object-key.ts';
import { isCanary, usesRegex } from './annotations.ts';
import { type AnyIngress, isNginx } from './class.ts';
import { withoutIgnored } from './nginx-values.ts';
import { unsupportedIn } from './unsupported.ts';

export interface Conflict {
  readonly ingress: AnyIngress;
  /** The key of the Ingress that gets the traffic. */
  readonly winner: string;
  /** A description of the rule, such as `host "shop.test" and path "/"`. */
  readonly rule: string;
  /** True if only requests that match no path are affected. */
  readonly isHarmless: boolean;
}

const HOSTLESS_ROOT = 'host "*" and path "/"';

export function conflictsAmong(ingresses: readonly AnyIngress[]): Conflict[] {
  const { regexHosts } = hostSettings(ingresses.map(withoutIgnored));
  const sorted = ingresses.toSorted(byAge);
  const owners = new Map<string, string>();
  const catchAll = sorted.find(isCatchAll);

  return sorted.flatMap((ingress) =>
    rulesOf(ingress, regexHosts).flatMap((rule) => {
      const isTaken = rule === HOSTLESS_ROOT && catchAll !== undefined && isNginx(ingress);
      const winner = isTaken ? objectKey(catchAll) : (owners.get(rule) ?? objectKey(ingress));
      if (!isTaken) owners.set(rule, winner);

      const isForHost = rule.startsWith('the default backend');
      if (winner === objectKey(ingress) || (isForHost && ingress.spec.defaultBackend === undefined))
        return [];
      return [{ ingress, winner, rule, isHarmless: isForHost }];
    }),
  );
}

/**
 * In ingress-nginx, only an Ingress without rules serves the hosts that no rule names. It also owns their
 * path `/`.
 */
export function isCatchAll(ingress: AnyIngress): boolean {
  const { rules = [], defaultBackend } = ingress.spec;
  const isMain = !isCanary(ingress.metadata.annotations ?? {});
  return isNginx(ingress) && isMain && rules.length === 0 && defaultBackend !== undefined;
}

/** Describes the rules of an Ingress. Rules that compete for the same requests get the same description. */
function rulesOf(ingress: AnyIngress, regexHosts: ReadonlySet<string>): string[] {
  const { rules = [], defaultBackend } = ingress.spec;
  const canary = isCanary(ingress.metadata.annotations ?? {}) ? 'a canary for ' : '';
  const paths = rules.flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map(({ path = '/', pathType }) => {
      const tellsApart = canary === '' ? !regexHosts.has(host) : isNginx(ingress);
      const exact = pathType === 'Exact' && tellsApart ? 'exact ' : '';
      return `${canary}host "${host.toLowerCase() || '*'}" and ${exact}path "${path}"`;
    }),
  );
  if (canary !== '') return paths;

  // The first Ingress of a host decides on its default backend, even by having none.
  if (isNginx(ingress) && rules.length > 0)
    return [...paths, ...rules.flatMap(({ host }) => (host ? `the default backend of host "${host}"` : []))];
  return defaultBackend === undefined ? paths : [...paths, 'a default backend'];
}

/**
 * Collects the host-wide settings. When one Ingress enables such a setting, it also affects the paths that
 * other Ingresses define on that host.
 */
export function hostSettings(ingresses: readonly AnyIngress[]) {
  const regexHosts = new Set<string>();
  const closedHosts = new Set<string>();
  for (const { metadata, spec } of ingresses) {
    const annotations = metadata.annotations ?? {};
    if (isCanary(annotations)) continue;
    const isClosing = unsupportedIn(annotations).some(({ closes }) => closes === 'hosts');
    for (const { host = '', http } of spec.rules ?? []) {
      if (isClosing) closedHosts.add(host);
      if (http?.paths.some(({ path = '/' }) => usesRegex(annotations, path))) regexHosts.add(host);
    }
  }
  return { regexHosts, closedHosts };
}

/** Sorts older objects first, because they win conflicts. */
export function byAge(a: DeepReadonly<KubeObject>, b: DeepReadonly<KubeObject>): number {
  return (
    (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? '') ||
    objectKey(a).localeCompare(objectKey(b))
  );
}
