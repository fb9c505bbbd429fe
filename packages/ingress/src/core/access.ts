import type { Secret } from '@kubelab/api';
import { type Annotations, unsupportedIn, value, wholeNumber } from '@kubelab/api/ingress';
import type { DeepReadonly } from '@kubelab/client';
import { splitList } from '@kubelab/component-base/ip';
import { readHtpasswd } from './htpasswd.ts';
import type { Access, BasicAuthentication, Rate } from './routes.ts';

const BURST = 5;

export const CLOSED: Access = { isClosed: true, rates: [], unlimited: [] };

/** Parses the access control annotations. Returns undefined if there are none. */
export function accessOf(
  annotations: Annotations,
  namespace: string,
  secret: (key: string) => DeepReadonly<Secret> | undefined,
): Access | undefined {
  if (unsupportedIn(annotations).some(({ closes }) => closes !== 'nothing')) return CLOSED;
  const ranges = (...names: string[]) =>
    names.flatMap((name) => value(annotations, name) ?? []).map(splitList)[0];
  const burst = wholeNumber(value(annotations, 'limit-burst-multiplier')) ?? BURST;
  const rate = (name: string, periodMs: number): Rate[] => {
    const count = wholeNumber(value(annotations, name)) ?? 0;
    return count === 0 ? [] : [{ count, periodMs, burst: count * burst }];
  };
  const access: Access = {
    allowed: ranges('allowlist-source-range', 'whitelist-source-range'),
    denied: ranges('denylist-source-range'),
    basic: basicOf(annotations, namespace, secret),
    rates: [...rate('limit-rps', 1000), ...rate('limit-rpm', 60_000)],
    connectionsMax: wholeNumber(value(annotations, 'limit-connections')) || undefined,
    unlimited: ranges('limit-allowlist', 'limit-whitelist') ?? [],
  };
  const isOpen =
    [access.allowed, access.denied, access.basic, access.connectionsMax].every((one) => one === undefined) &&
    access.rates.length === 0;
  return isOpen ? undefined : access;
}

function basicOf(
  annotations: Annotations,
  namespace: string,
  secret: (key: string) => DeepReadonly<Secret> | undefined,
): BasicAuthentication | undefined {
  if (value(annotations, 'auth-type')?.toLowerCase() !== 'basic') return undefined;
  const name = value(annotations, 'auth-secret') ?? '';
  const { data } = secret(name.includes('/') ? name : `${namespace}/${name}`) ?? {};
  const text = (key: string) => Buffer.from(data?.[key]?.toString() ?? '', 'base64').toString();
  const isMap = value(annotations, 'auth-secret-type') === 'auth-map';
  const users =
    data === undefined
      ? undefined
      : isMap
        ? new Map(Object.keys(data).map((user) => [user, text(user).trim()]))
        : readHtpasswd(text('auth'));
  return { realm: value(annotations, 'auth-realm') ?? 'Authentication Required', users };
}

/** Returns the password from an `Authorization` header and the stored hash for its user. Returns undefined if the user is unknown. */
export function credentialsOf(
  { users }: BasicAuthentication,
  header: string | undefined,
): { readonly password: string; readonly hash: string } | undefined {
  const encoded = /^basic\s+(\S+)$/i.exec(header ?? '')?.[1];
  if (encoded === undefined || users === undefined) return undefined;
  const text = Buffer.from(encoded, 'base64').toString();
  const colon = text.indexOf(':');
  const hash = colon < 0 ? undefined : users.get(text.slice(0, colon));
  return hash === undefined ? undefined : { password: text.slice(colon + 1), hash };
}
