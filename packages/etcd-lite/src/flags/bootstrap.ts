import { lookup } from 'node:dns/promises';
import { harmless } from '@kubelab/component-base/errors';
import type { InitialCluster } from '../shell/membership/initial-cluster.ts';
import type { EtcdFlags } from './check.ts';
import { ConfigError } from './config-error.ts';
import { hostOf } from './urls.ts';

/** Resolves a host name to an address. */
export type Resolve = (host: string) => Promise<string>;

const resolveByDns: Resolve = async (host) => (await lookup(host)).address;

/**
 * Checks that a bootstrapping member's advertised peer URLs match its URLs in --initial-cluster, like etcd's
 * `VerifyBootstrap`. A host name matches the address that it resolves to. @throws ConfigError
 */
export async function checkBootstrap(
  flags: Pick<EtcdFlags, 'name' | 'initial-advertise-peer-urls'>,
  cluster: Pick<InitialCluster, 'members' | 'self'>,
  resolve: Resolve = resolveByDns,
): Promise<void> {
  const all = cluster.members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => ({ name, url })));
  if (new Set(all.map(({ url }) => url)).size < all.length) {
    const text = all.map(({ name, url }) => `${name}=${url}`).toSorted();
    throw new ConfigError(`initial cluster ${text.join(',')} has duplicate url`);
  }
  const advertised = flags['initial-advertise-peer-urls'].toSorted();
  const expected = cluster.self.peerUrls.toSorted();
  if (advertised.join() === expected.join()) return;
  const [a, b] = [await resolved(advertised, resolve), await resolved(expected, resolve)];
  if (a.join() === b.join()) return;
  throw new ConfigError(advertisingProblem(flags.name, expected, advertised));
}

/**
 * Describes how a member's advertised peer URLs differ from those in --initial-cluster. This is etcd's
 * `advertiseMatchesCluster`, without DNS lookups.
 */
export function advertisingProblem(
  name: string,
  expected: readonly string[],
  advertised: readonly string[],
): string | undefined {
  const named = (urls: readonly string[]): string => urls.map((url) => `${name}=${url}`).join(',');
  const missing = expected.filter((url) => !advertised.includes(url));
  if (missing.length > 0)
    return `--initial-cluster has ${named(missing)} but missing from --initial-advertise-peer-urls=${advertised.join(',')}`;
  const unknown = advertised.filter((url) => !expected.includes(url));
  if (unknown.length === 0) return undefined;
  return `--initial-advertise-peer-urls has ${unknown.join(',')} but missing from --initial-cluster=${named(expected)}`;
}

/** Replaces host names with addresses. A name that cannot be resolved is left unchanged. */
async function resolved(urls: readonly string[], resolve: Resolve): Promise<string[]> {
  const found = urls.map(async (url) => {
    const host = hostOf(url);
    const address = (await resolve(host).catch(harmless('the names are compared instead'))) ?? host;
    return url.replace(host, address);
  });
  return (await Promise.all(found)).toSorted();
}
