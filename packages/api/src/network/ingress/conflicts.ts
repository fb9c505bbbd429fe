/** Finds the rules that get no traffic, because an older Ingress has the same rule. Pure. */
import type { KubeObject } from '../../meta.ts';
import type { DeepReadonly } from '../../helpers/deep-readonly.ts';
import { objectKey } from '../../helpers/object-key.ts';
import { isCanary, usesRegex } from './annotations.ts';
import type { AnyIngress } from './class.ts';
import { unsupportedIn } from './unsupported.ts';

export interface Conflict {
  readonly ingress: AnyIngress;
  /** The key of the Ingress that gets the traffic. */
  readonly winner: string;
  /** A description of the rule, such as `host "shop.test" and path "/"`. */
  readonly rule: string;
}

export function conflictsAmong(ingresses: readonly AnyIngress[]): Conflict[] {
  const { regexHosts } = hostSettings(ingresses);
  const owners = new Map<string, string>();

  return ingresses.toSorted(byAge).flatMap((ingress) =>
    rulesOf(ingress, regexHosts).flatMap((rule) => {
      const winner = owners.get(rule) ?? objectKey(ingress);
      owners.set(rule, winner);
      return winner === objectKey(ingress) ? [] : [{ ingress, winner, rule }];
    }),
  );
}

/** Describes the rules of an Ingress. Rules that compete for the same requests get the same description. */
function rulesOf({ metadata, spec }: AnyIngress, regexHosts: ReadonlySet<string>): string[] {
  const canary = isCanary(metadata.annotations ?? {}) ? 'a canary for ' : '';
  const paths = (spec.rules ?? []).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map(({ path = '/', pathType }) => {
      const exact = pathType === 'Exact' && canary === '' && !regexHosts.has(host) ? 'exact ' : '';
      return `${canary}host "${host.toLowerCase() || '*'}" and ${exact}path "${path}"`;
    }),
  );
  return spec.defaultBackend === undefined || canary !== '' ? paths : [...paths, 'a default backend'];
}

/**
 * Collects the host-wide settings. When one Ingress enables such a setting, it also affects the paths that other Ingresses define on that
 * host.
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
