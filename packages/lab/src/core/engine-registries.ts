import { hasProxy, withoutLoopback } from './proxies.ts';
import type { Proxies, RegistrySettings } from './settings.ts';

/** The registry settings in an engine's `/info` response. */
export interface EngineRegistryInfo {
  readonly HttpProxy?: string;
  readonly HttpsProxy?: string;
  readonly NoProxy?: string;
  readonly RegistryConfig?: {
    readonly Mirrors?: readonly string[] | null;
    readonly InsecureRegistryCIDRs?: readonly string[] | null;
    readonly IndexConfigs?: Readonly<Record<string, { readonly Secure?: boolean }>> | null;
  } | null;
}

/**
 * Matches Docker Desktop's own proxy and mirror. Nodes need no settings for them, because all container
 * traffic uses them anyway.
 */
export const OF_DESKTOP = /\.docker\.internal\b/;
/** The engine replaces the credentials in a proxy's URL with this text. */
export const HIDDEN_LOGIN = 'xxxxx:xxxxx@';

/**
 * Extracts the registry settings of the host's engine, whether they come from its configuration file, its
 * flags or systemd.
 */
export function registriesOfEngine(info: EngineRegistryInfo): RegistrySettings {
  const { Mirrors, InsecureRegistryCIDRs, IndexConfigs } = info.RegistryConfig ?? {};
  const usable = (url = '') =>
    url === '' || OF_DESKTOP.test(url) || url.includes(HIDDEN_LOGIN) ? undefined : url;
  const hosts = Object.entries(IndexConfigs ?? {}).flatMap(([host, { Secure }]) =>
    Secure === false && !OF_DESKTOP.test(host) ? [host] : [],
  );
  // Drop the loopback networks, which every engine lists as insecure by default.
  const networks = (InsecureRegistryCIDRs ?? []).filter((cidr) => !/^(127\.|::1\/)/.test(cidr));
  return {
    mirrors: Mirrors ?? [],
    insecure: [...hosts, ...networks],
    httpProxy: usable(info.HttpProxy),
    httpsProxy: usable(info.HttpsProxy),
    noProxy: info.NoProxy?.split(/[\s,]+/).filter(Boolean),
  };
}

/**
 * Merges the mirrors and insecure registries of all sources. The proxy settings come from the first source
 * that has any.
 */
export function mergeRegistries(sources: readonly RegistrySettings[]): RegistrySettings {
  const { httpProxy, httpsProxy, noProxy }: Proxies = sources.find(hasProxy) ?? {};
  const all = (key: 'mirrors' | 'insecure') => [...new Set(sources.flatMap((source) => source[key] ?? []))];
  return { mirrors: all('mirrors'), insecure: all('insecure'), httpProxy, httpsProxy, noProxy };
}

/** Proxy settings from configuration files. */
export interface ProxyFiles {
  /** `registries` in the lab's file. */
  readonly lab?: RegistrySettings | undefined;
  /** `/etc/docker/daemon.json` */
  readonly daemon?: Proxies | undefined;
  /** `~/.docker/config.json` */
  readonly client?: Proxies | undefined;
}

/**
 * Returns the merged registry settings for nodes. A proxy on the host's loopback is skipped, because nodes
 * cannot reach it.
 */
export function nodeRegistries(
  shell: Proxies,
  files: ProxyFiles,
  engine: EngineRegistryInfo,
): RegistrySettings {
  const sources: RegistrySettings[] = [
    files.lab ?? {},
    shell,
    files.daemon ?? {},
    registriesOfEngine(engine),
    files.client ?? {},
  ];
  return mergeRegistries(sources.map((source) => ({ ...source, ...withoutLoopback(source) })));
}
