import {
  type AnyIngress,
  areValidHeaders,
  authServerOf,
  isNginx,
  type Referenced,
  referencesOf,
  rejectionsOf,
  unsupportedIn,
  usersOf,
  value,
  wholeNumber,
} from '@kubelab/api/ingress';
import { splitList } from '@kubelab/component-base/ip';
import { isAcmePath } from './annotations.ts';
import type { Access, BasicAuthentication, ExternalAuthentication, Rate } from './routes.ts';
import { type ServiceSources, targetsAt } from './services.ts';

const BURST = 5;

export const CLOSED: Access = { isClosed: true, rates: [], unlimited: [] };

/** Parses the access control annotations. Returns undefined if there are none. */
export function accessOf(
  ingress: AnyIngress,
  sources: Referenced & ServiceSources,
  path = '/',
): Access | undefined {
  const { annotations = {} } = ingress.metadata;
  const { secret, configMap } = referencesOf(ingress);
  const users = usersOf(ingress, sources);
  const headers = configMap === undefined ? undefined : sources.configMap?.(configMap);
  const lacksObject =
    (secret !== undefined && users === undefined) ||
    (configMap !== undefined && (headers === undefined || !areValidHeaders(headers.data)));
  if (
    unsupportedIn(annotations).some(({ closes }) => closes !== 'nothing') ||
    rejectionsOf(ingress).length > 0 ||
    (lacksObject && isNginx(ingress))
  )
    return CLOSED;

  const isExempt = isNginx(ingress) && isAcmePath(path);
  const realm = value(annotations, 'auth-realm') ?? (isNginx(ingress) ? '' : 'Authentication Required');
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
    basic: secret === undefined || isExempt ? undefined : { realm, users },
    external: isExempt ? undefined : externalOf(ingress, sources),
    rates: [...rate('limit-rps', 1000), ...rate('limit-rpm', 60_000)],
    connectionsMax: wholeNumber(value(annotations, 'limit-connections')) || undefined,
    unlimited: ranges('limit-allowlist', 'limit-whitelist') ?? [],
  };
  const isOpen =
    [access.allowed, access.denied, access.basic, access.external, access.connectionsMax].every(
      (one) => one === undefined,
    ) && access.rates.length === 0;
  return isOpen ? undefined : access;
}

function externalOf({ metadata }: AnyIngress, sources: ServiceSources): ExternalAuthentication | undefined {
  const { annotations = {} } = metadata;
  const url = value(annotations, 'auth-url');
  if (url === undefined) return undefined;

  const targetsFor = (scheme: string) => {
    const server = authServerOf(annotations, scheme);
    return server && targetsAt(sources, server.host, server.port);
  };
  const signIn = value(annotations, 'auth-signin');
  const back = 'rd=$scheme://$http_host$escaped_request_uri';
  return {
    url,
    targets: { http: targetsFor('http'), https: targetsFor('https') },
    signIn:
      signIn === undefined || /[?&]rd=[^&]/.test(signIn)
        ? signIn
        : `${signIn}${signIn.includes('?') ? '&' : '?'}${back}`,
    headers: splitList(value(annotations, 'auth-response-headers')?.toLowerCase() ?? ''),
  };
}

/**
 * Returns the password from an `Authorization` header and the stored hash for its user. Returns undefined if
 * the user is unknown.
 */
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
