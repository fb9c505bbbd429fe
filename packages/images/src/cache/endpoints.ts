/**
 * Decides which registries the cache serves, and reaches them with the same mirrors, proxy and CAs as nodes.
 * Invariants
 *   IMG-5  the cache never connects to a loopback address, because nodes cannot reach the host's either
 */
import dns from 'node:dns';
import { readFile } from 'node:fs/promises';
import type { Agent } from 'node:http';
import { BlockList, isIP, type LookupFunction } from 'node:net';
import { join } from 'node:path';
import { createSecureContext, type SecureContext } from 'node:tls';
import { createAgent, proxyUrl, trustedAuthorities } from '@kubelab/component-base/download';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { isInNetwork, parseIp, parseNetwork } from '@kubelab/component-base/ip';
import { sharedLookup } from '@kubelab/component-base/lookup';
import {
  type EngineSettings,
  engineEnvironment,
  readEngineSettings,
  readMachineConfig,
  withMachineSettings,
} from '@kubelab/lab/folder';
import { RegistryClient } from './registry-client.ts';

export interface Repository {
  readonly registry: string;
  readonly path: string;
  /** Docker accepts CIDRs in the list of insecure registries, and containerd does not. */
  readonly readsCidrs?: boolean;
  /** containerd tells a mirror which registry it stands in for, and Docker does not. */
  readonly namesRegistry?: boolean;
}

const DOCKER_HUB = 'https://registry-1.docker.io';
/** Names that can mean a different server in each lab, or on each node. */
const LOCAL_NAME = /^[^.]*$|\.(localhost|local|internal|svc)$/;

/** The process keeps its last TLS context, because parsing all CAs would add about 150 ms to each request. */
let trust: { readonly own: string | undefined; readonly context: SecureContext } | undefined;

/**
 * Returns the URLs that serve a registry's images, mirrors first. Throws if nodes must pull them directly.
 * Pure.
 */
export function endpointsOf(registry: string, settings: EngineSettings): string[] {
  const { registryMirrors = [], insecureRegistries = [], unverified = [], hostMirrors = {} } = settings;
  const host = URL.parse(`https://${registry}`)?.hostname ?? '';
  if (isIP(host) !== 0 || LOCAL_NAME.test(host))
    throw new Error(`${registry} may mean a different registry in each lab`);

  const isListed = (names: readonly string[]) => names.includes(registry) || names.includes('_default');
  if (isListed([...insecureRegistries, ...unverified])) throw new Error(`${registry} is listed as insecure`);
  if (settings.hostsDir !== undefined || isListed(Object.keys(hostMirrors)))
    throw new Error('the lab has its own containerd settings for registries');

  return ['docker.io', 'index.docker.io'].includes(registry)
    ? [...registryMirrors, DOCKER_HUB]
    : [`https://${registry}`];
}

/**
 * Returns a client for each endpoint. Reads the settings each time, because `kubelab start` may have changed
 * them.
 */
export async function openRepository(
  configDir: string,
  { registry, path, readsCidrs = false, namesRegistry = false }: Repository,
): Promise<RegistryClient[]> {
  const settings = withMachineSettings(await readMachineConfig(), await readEngineSettings(configDir));
  const endpoints = endpointsOf(registry, settings);
  const env = engineEnvironment(settings, process.env, []);
  const own = await readFile(join(configDir, 'certs/authorities.pem'), 'utf8').catch(ifMissing);
  const secureContext = contextWith(own);

  return Promise.all(
    endpoints.map(async (endpoint, index) => {
      const isMirror = index < endpoints.length - 1;
      const rejectUnauthorized = !(isMirror && (await isInsecure(endpoint, settings, readsCidrs)));

      const agents = new Map<string, Agent>();
      const agentFor = (url: URL) => {
        rejectLoopback(url.hostname, [hostOf(url)]);
        const proxy = proxyFor(url, env);
        const proxyEnv = { http_proxy: proxy, https_proxy: proxy };
        const options = { proxyEnv, lookup: lookUpRemote, secureContext, rejectUnauthorized };
        return agents.getOrInsertComputed(url.origin, () => createAgent(url, options));
      };
      const query = isMirror && namesRegistry ? '?ns=docker.io' : '';
      return new RegistryClient(endpoint, path, { agentFor, query });
    }),
  );
}

/** Reports whether the runtime accepts any certificate from this mirror. */
async function isInsecure(mirror: string, settings: EngineSettings, readsCidrs: boolean): Promise<boolean> {
  const { insecureRegistries = [], unverified = [] } = settings;
  const url = URL.parse(mirror);
  if (url === null) return false;
  if ([...insecureRegistries, ...unverified].includes(url.host)) return true;

  const networks = insecureRegistries.filter((entry) => readsCidrs && entry.includes('/'));
  if (networks.length === 0) return false;
  const found = await dns.promises
    .lookup(hostOf(url), { all: true })
    .catch(harmless('the request fails too'));
  return networks.some((network) => found?.some(({ address }) => isInCidr(network, address)));
}

/**
 * Returns the proxy for a URL, or an empty string. It reads `NO_PROXY` as Go does, and Node.js does not.
 * Pure.
 */
export function proxyFor(url: URL, env: Readonly<Record<string, string>>): string {
  const isTls = url.protocol === 'https:';
  const host = hostOf(url);
  const isExempt = (entry: string) => {
    if (entry === '*' || entry === host || isInCidr(entry, host)) return true;
    const [, name = '', port] = /^\[?(.+?)\]?(?::(\d+))?$/.exec(entry.replace(/^\*\./, '.')) ?? [];
    if (name === '' || (port !== undefined && port !== (url.port || (isTls ? '443' : '80')))) return false;
    return host === name || host.endsWith(name.startsWith('.') ? name : `.${name}`);
  };
  if (env.NO_PROXY?.toLowerCase().split(',').some(isExempt)) return '';

  const proxy = proxyUrl(isTls ? env.HTTPS_PROXY : env.HTTP_PROXY);
  // Node.js would ignore such a proxy, and connect directly.
  if (!/^(https?:|$)/.test(proxy)) throw new Error('the cache only supports HTTP and HTTPS proxies');
  return proxy;
}

function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[(.*)\]$/, '$1');
}

function isInCidr(cidr: string, host: string): boolean {
  const [network, address] = [parseNetwork(cidr), parseIp(host)];
  return network !== undefined && address !== undefined && isInNetwork(network, address);
}

/** A connection to the unspecified address also goes to this machine. */
const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8);
LOOPBACK.addAddress('0.0.0.0');
LOOPBACK.addSubnet('::', 127, 'ipv6');

/** IMG-5 */
function rejectLoopback(name: string, addresses: readonly string[]): void {
  if (addresses.some((each) => isIP(each) !== 0 && LOOPBACK.check(each, isIP(each) === 6 ? 'ipv6' : 'ipv4')))
    throw new Error(`${name} is a loopback address, which nodes cannot reach`);
}

/** Puts IPv4 first, because Node.js tries one address at a time, and IPv6 is more often routed but broken. */
const lookUpRemote: LookupFunction = sharedLookup((hostname, options, callback) => {
  const find = async () => {
    const found = await dns.promises.lookup(hostname, { ...options, all: true, order: 'ipv4first' });
    rejectLoopback(
      hostname,
      found.map(({ address }) => address),
    );
    return found;
  };
  find().then(
    (found) =>
      options.all ? callback(null, found) : callback(null, found[0]?.address ?? '', found[0]?.family),
    (error: NodeJS.ErrnoException) => callback(error, []),
  );
});

/** Returns a context that also trusts the lab's own CAs. As in Go, such a CA need not be a root. */
function contextWith(own: string | undefined): SecureContext {
  if (trust === undefined || trust.own !== own) {
    const ca = [...trustedAuthorities(), ...(own ? [own] : [])];
    trust = { own, context: createSecureContext({ ca, allowPartialTrustChain: true }) };
  }
  return trust.context;
}
