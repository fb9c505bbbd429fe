import type { LabPlan } from './plan.ts';
import type { Proxies } from './settings.ts';

/**
 * The proxy variables in both uppercase and lowercase. Users may set either form, because different programs
 * read different ones.
 */
export const PROXY_VARIABLES = ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'].flatMap((name) => [
  name,
  name.toLowerCase(),
]);

export function proxiesOf(env: Readonly<Record<string, string | undefined>>): Proxies {
  const valueOf = (name: string) => env[name] || env[name.toLowerCase()] || undefined;
  return {
    httpProxy: valueOf('HTTP_PROXY'),
    httpsProxy: valueOf('HTTPS_PROXY'),
    noProxy: valueOf('NO_PROXY')
      ?.split(/[\s,]+/)
      .filter(Boolean),
  };
}

export function hasProxy({ httpProxy, httpsProxy }: Proxies): boolean {
  return httpProxy !== undefined || httpsProxy !== undefined;
}

/** Removes the user names and passwords from all addresses in these settings, with or without a scheme. */
export function withoutCredentials<T extends Proxies>(settings: T): T {
  const strip = (_key: string, value: unknown) =>
    typeof value === 'string' && !value.startsWith('/')
      ? value.replace(/^([a-z][a-z\d+]*:\/\/)?.*@/is, '$1')
      : value;
  return JSON.parse(JSON.stringify(settings), strip) as T;
}

/** Converts proxy settings to environment variables. The result is empty if there is no proxy. */
export function proxyVariables(proxies: Proxies): Record<string, string> {
  const { httpProxy, httpsProxy, noProxy = [] } = proxies;
  return {
    ...(httpProxy === undefined ? {} : { HTTP_PROXY: httpProxy }),
    ...(httpsProxy === undefined ? {} : { HTTPS_PROXY: httpsProxy }),
    ...(hasProxy(proxies) && noProxy.length > 0 ? { NO_PROXY: noProxy.join(',') } : {}),
  };
}

/**
 * Returns `NO_PROXY` variables that exempt the lab's own addresses and names from the proxy set in `env`.
 * Without them, Go programs would send all traffic except loopback through that proxy.
 */
export function bypassProxy(
  plan: Pick<LabPlan, 'memberCidr' | 'clusterCidr' | 'serviceCidr' | 'clusterDomain'>,
  env: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  const proxies = proxiesOf(env);
  if (!hasProxy(proxies)) return {};
  const own = [plan.memberCidr, plan.clusterCidr, plan.serviceCidr, '.svc', `.${plan.clusterDomain}`];
  const list = [...(proxies.noProxy ?? []), ...own].join(',');
  return { NO_PROXY: list, no_proxy: list };
}

/** Drops proxies on the host's loopback, which nodes cannot reach. */
export function withoutLoopback({ httpProxy, httpsProxy, noProxy }: Proxies): Proxies {
  const reachable = (url: string | undefined) => (isLoopbackUrl(url) ? undefined : url);
  return { httpProxy: reachable(httpProxy), httpsProxy: reachable(httpsProxy), noProxy };
}

/** The name under which containers in Docker Desktop and colima reach the host's loopback. */
const HOST_OF_VM = 'host.docker.internal';
const LOOPBACK_HOST = /(?<=^|\/\/|[@=,])(?:localhost|127(?:\.\d+){3}|\[::1\])(?=$|[/,]|:\d+(?:$|[/,]))/gm;

/**
 * Replaces loopback hosts with `HOST_OF_VM`, so that a container in a virtual machine can reach them. `text`
 * is a URL, a host list or an npmrc.
 */
export function seenFromVm(text: string): string {
  return text.replace(LOOPBACK_HOST, HOST_OF_VM);
}

/** Reports whether a proxy URL points to loopback. The URL's scheme is optional. */
export function isLoopbackUrl(url: string | undefined): boolean {
  const host = URL.parse(url?.includes('://') === true ? url : `http://${url}`)?.hostname ?? '';
  return url !== undefined && /^(localhost|127\.[\d.]+|\[::1\])$/.test(host);
}
