/**
 * Reads the Secret with passwords and the ConfigMap with headers that the annotations of an Ingress refer to.
 */
import type { ConfigMap, Secret } from '../../generated/kinds.ts';
import type { DeepReadonly } from '../../helpers/deep-readonly.ts';
import { value } from './annotations.ts';
import { type AnyIngress, isNginx } from './class.ts';

/** Looks objects up by `namespace/name`. */
export interface Referenced {
  secret?(key: string): DeepReadonly<Secret> | undefined;
  configMap?(key: string): DeepReadonly<ConfigMap> | undefined;
}

/** Returns the keys of the objects. */
export function referencesOf({ metadata: { annotations = {}, namespace } }: AnyIngress) {
  const keyOf = (name: string | undefined) => (name?.includes('/') === false ? `${namespace}/${name}` : name);
  const isBasic = value(annotations, 'auth-type')?.toLowerCase() === 'basic';
  return {
    secret: isBasic ? keyOf(value(annotations, 'auth-secret') ?? '') : undefined,
    configMap: keyOf(value(annotations, 'custom-headers')),
  };
}

/** Returns the password hashes by user name, or undefined if the Ingress has no usable Secret. */
export function usersOf(ingress: AnyIngress, objects: Referenced): ReadonlyMap<string, string> | undefined {
  const { annotations = {}, namespace } = ingress.metadata;
  const { secret: key } = referencesOf(ingress);
  if (key === undefined || (isNginx(ingress) && !key.startsWith(`${namespace}/`))) return undefined;

  const data = objects.secret?.(key)?.data ?? {};
  const text = (name: string) =>
    new TextDecoder().decode(Uint8Array.from(atob(String(data[name])), (char) => char.charCodeAt(0)));
  const lines =
    value(annotations, 'auth-secret-type') === 'auth-map'
      ? Object.keys(data).map((user) => `${user}:${text(user)}`)
      : ['auth'].filter((name) => name in data).map(text);
  return lines.length === 0 ? undefined : readHtpasswd(lines.join('\n'));
}

/** Parses lines of the form `name:hash` or `name:hash:comment`. A user's first line counts. */
export function readHtpasswd(text: string): ReadonlyMap<string, string> {
  const entries = text.split('\n').flatMap((line) => {
    const [name = '', hash] = line.trim().split(':');
    return name === '' || name.startsWith('#') || hash === undefined ? [] : [[name, hash] as const];
  });
  return new Map(entries.toReversed());
}

export function isSupportedHash(hash: string): boolean {
  return /^(\$(apr1|1|2[aby]|5|6)\$|\{(SHA|SSHA|PLAIN)\})/.test(hash);
}
